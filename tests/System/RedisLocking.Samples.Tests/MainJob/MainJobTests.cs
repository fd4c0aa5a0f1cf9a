using System.Text.Json;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

public sealed class MainJobTests(RedisServerFixture redis)
{
    private const string PathWithoutRedis = "/nonexistent";

    [Fact]
    [Extended]
    public async Task Sample_registers_each_user_once_with_a_private_Redis()
    {
        var (exitCode, output, error) = await MainJob.RunAsync(["--json", "--users", "3", "--requests", "40", "--servers", "3"]);

        error.ShouldBe("");
        var result = JsonSerializer.Deserialize<JsonElement>(output);
        ShouldRegisterEachUserOnce(result, "Redis", servers: 3, users: 3, requests: 120);

        // Without the lock, the sample stores duplicates: more than three users, with 100 points each.
        result.GetProperty("withoutLock").GetProperty("usersStored").GetInt32().ShouldBeGreaterThan(3);
        result.GetProperty("withoutLock").GetProperty("pointsGranted").GetInt32().ShouldBeGreaterThan(300);
        exitCode.ShouldBe(0);
    }

    [Fact]
    [Extended]
    public async Task Sample_registers_each_user_once_with_Garnet_when_Redis_is_not_installed()
    {
        var (exitCode, output, error) = await MainJob.RunAsync(["--json", "--users=2", "--requests=40"], pathVariable: PathWithoutRedis);

        error.ShouldBe("");
        ShouldRegisterEachUserOnce(JsonSerializer.Deserialize<JsonElement>(output), "Garnet", servers: 2, users: 2, requests: 80);
        exitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Two_hundred_identical_requests_through_two_processes_register_once_and_leave_nothing_in_redis()
    {
        await using var server = await RedisServer.StartAsync();

        // The sample must not remove a key that it didn't create.
        await server.CliAsync("SET", "unrelated", "else");

        var (exitCode, output, _) = await MainJob.RunAsync(["--json", "--users", "1", "--requests", "200", "--redis", server.Endpoint]);

        ShouldRegisterEachUserOnce(JsonSerializer.Deserialize<JsonElement>(output), "Redis", servers: 2, users: 1, requests: 200);
        exitCode.ShouldBe(0);
        (await server.CliAsync("KEYS", "*")).Texts.ShouldBe(["unrelated"]);
    }

    [Fact]
    [Extended]
    public async Task Sample_prints_the_server_and_a_result_table()
    {
        var (exitCode, output, _) = await MainJob.RunAsync(["--users", "1", "--requests", "10"], pathVariable: PathWithoutRedis);

        exitCode.ShouldBe(0);
        output.ShouldContain("Started Garnet at 127.0.0.1:");
        output.ShouldContain("without the lock");
        output.ShouldContain("409 RegistrationInProgress");
        output.ShouldContain("locks left behind");

        const string LockedFile = "samples/UserRegistration/RegisterUser.cs";
        output.TrimEnd().Split('\n')[^1].ShouldContain(LockedFile);
        RepositoryRoot.Read(LockedFile).ShouldContain("[Locked(");
    }

    [Fact]
    public async Task Sample_exits_with_2_for_an_invalid_option_and_prints_help_on_request()
    {
        var bad = await MainJob.RunAsync(["--servers", "none"]);
        bad.ExitCode.ShouldBe(2);
        bad.Output.ShouldBe("");
        bad.Errors.ShouldContain("--servers must be an integer");

        var help = await MainJob.RunAsync(["--help"]);
        help.ExitCode.ShouldBe(0);
        help.Output.ShouldContain("--requests N");
    }

    [Fact]
    public async Task Sample_reports_an_unreachable_Redis()
    {
        await using var stopped = await RedisServer.StartAsync();
        await stopped.KillAsync();

        var (exitCode, output, error) = await MainJob.RunAsync(["--json", "--redis", stopped.Endpoint]);

        exitCode.ShouldBe(1);
        output.ShouldBe("");
        error.ShouldContain($"Cannot connect to Redis at {stopped.Endpoint}");
    }

    [Fact]
    public async Task Killing_the_sample_stops_all_its_servers()
    {
        await using var job = MainJob.Start(["--users", "10000", "--redis", redis.Server.Endpoint]);
        await Eventually.BecomesTrueAsync(() => Descendants.Find(job.Id).Count(IsServer) == 3, "three servers are running", TimeSpan.FromMinutes(2));
        var started = Descendants.Find(job.Id);

        job.Kill();

        await Eventually.BecomesTrueAsync(() => !started.Any(Descendants.IsRunning), "all child processes have exited", TimeSpan.FromMinutes(1));

        static bool IsServer(RunningProcess process) => !process.CommandLine.Contains("/bin/sh", StringComparison.Ordinal);
    }

    private static void ShouldRegisterEachUserOnce(JsonElement result, string provider, int servers, int users, int requests)
    {
        result.EnumerateObject().Select(property => property.Name).ShouldBe(
        [
            "provider", "servers", "users", "requests", "created", "conflicts", "alreadyRegistered", "unexpected",
            "usersStored", "pointsGranted", "locksLeft", "lostAnswers", "withoutLock",
        ]);
        result.GetProperty("provider").GetString().ShouldBe(provider);
        GetNumber("servers").ShouldBe(servers);
        GetNumber("users").ShouldBe(users);
        GetNumber("requests").ShouldBe(requests);
        GetNumber("created").ShouldBe(users);
        (GetNumber("conflicts") + GetNumber("alreadyRegistered")).ShouldBe(requests - users);
        GetNumber("unexpected").ShouldBe(0);
        GetNumber("usersStored").ShouldBe(users);
        GetNumber("pointsGranted").ShouldBe(100 * users);
        GetNumber("locksLeft").ShouldBe(0);
        var lostResponses = result.GetProperty("lostAnswers");
        lostResponses.GetProperty("clients").GetInt32().ShouldBe(Math.Min(users, 20));
        lostResponses.GetProperty("registered").GetInt32().ShouldBe(Math.Min(users, 20));

        int GetNumber(string name) => result.GetProperty(name).GetInt32();
    }
}
