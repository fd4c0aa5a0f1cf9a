using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

[Extended]
public sealed class OneServerTests
{
    [Fact]
    public async Task Doctor_passes_a_safe_server_without_changing_its_keys_or_settings()
    {
        await using var redis = await RedisServer.StartAsync(DoctorRunner.SafeServerOptions);
        await redis.CliAsync("MSET", "locks:{mutex}", "mine", "locks:token", "7", "store:revision", "7");

        var diagnosis = await DoctorRunner.RunAsync(redis.ConnectionString);

        diagnosis.ShouldHaveOnly();
        diagnosis.Setup.ShouldBe("single");
        diagnosis.Checks.Where(check => check.Status == Status.Skipped).Select(check => check.Id).ShouldBe(["sentinels", "replica-acks"]);
        (await redis.CliAsync("DBSIZE")).Number.ShouldBe(3);
        (await redis.CliAsync("MGET", "locks:{mutex}", "locks:token", "store:revision")).Texts.ShouldBe(["mine", "7", "7"]);

        // The doctor must not have run FLUSH*, KEYS, SCRIPT FLUSH, ACL, or a CONFIG command other than GET.
        (await redis.CliAsync("INFO", "commandstats")).Text!.ShouldNotMatch(@"cmdstat_(flush|keys|config\|(?!get)|script\|flush|acl)");
    }

    [Fact]
    public async Task Doctor_leaves_a_non_default_database_empty()
    {
        await using var redis = await RedisServer.StartAsync(DoctorRunner.SafeServerOptions);

        (await DoctorRunner.RunAsync($"{redis.ConnectionString},defaultDatabase=3")).ShouldHaveOnly();

        (await redis.CliAsync("INFO", "keyspace")).Text!.ShouldNotContain("db");
    }

    [Fact]
    public async Task Doctor_warns_when_memory_is_nearly_full_and_fails_when_it_is_full()
    {
        await using var redis = await RedisServer.StartAsync();

        // Allocate a string of 50 MB, and set maxmemory so that 92% of it is used. The doctor warns at 90%.
        await redis.CliAsync("SETRANGE", "filler", "50000000", "x");
        var memoryInfo = (await redis.CliAsync("INFO", "memory")).Text!.Split("\r\n");
        var used = Node.ParseNumber(Node.ParsePairs(memoryInfo, ':')["used_memory"]);

        await redis.CliAsync("CONFIG", "SET", "maxmemory", $"{used * 100 / 92}");
        var nearlyFull = await DoctorRunner.RunAsync(redis.ConnectionString);
        await redis.CliAsync("CONFIG", "SET", "maxmemory", "10mb");
        var full = await DoctorRunner.RunAsync(redis.ConnectionString);

        nearlyFull.ShouldHaveOnly(("memory", Status.Warning), ("persistence", Status.Warning));
        full.ShouldHaveOnly(("memory", Status.Failed), ("persistence", Status.Warning), ("mutex", Status.Failed), ("values", Status.Failed));
        full.GetCheck("mutex").ShouldBe(new Check("mutex", Status.Failed, "Redis has reached its maxmemory, so writes are rejected.", MemoryCheck.Advice));
        full.GetCheck("values").Advice.ShouldBe(MemoryCheck.Advice);
        (await redis.CliAsync("KEYS", "*")).Texts.ShouldBe(["filler"]);
    }

    [Fact]
    public async Task Doctor_fails_with_advice_when_a_primary_lacks_its_required_replicas()
    {
        await using var redis = await RedisServer.StartAsync(new() { ExtraArguments = ["--min-replicas-to-write", "1"] });

        var diagnosis = await DoctorRunner.RunAsync(redis.ConnectionString, DoctorRunner.ShortTimeout);

        diagnosis.GetCheck("replicas").Status.ShouldBe(Status.Failed);
        diagnosis.GetCheck("mutex").Advice.ShouldBe(ReplicationCheck.TooFewReplicasAdvice);
    }

    [Fact]
    public async Task Doctor_leaves_no_keys_when_interrupted_at_any_point()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(redis.Port);

        // Count the calls of a complete run, so that each of the following runs can be interrupted after a random one.
        await DoctorRunner.RunAsync(proxy.Endpoint);
        var totalCalls = proxy.ScriptCalls;

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ =>
        {
            await using var ownProxy = TcpProxy.Start(redis.Port);
            await using var examination = DoctorRunner.Create(ownProxy.Endpoint);
            using var interruption = new CancellationTokenSource();
            var running = examination.RunAsync(interruption.Token);
            var callsBeforeInterruption = Random.Shared.NextInt64(1, totalCalls);
            while (ownProxy.ScriptCalls < callsBeforeInterruption && !running.IsCompleted)
                await Task.Delay(1);
            await interruption.CancelAsync();
            await ((Task)running).WithTestTimeout().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            // The first script might be part of the read-only topology discovery, which needs no cleanup.
            examination.CleanupResult?.ShouldBe(Verdict.Ok("No key of this run is left."));
        }));

        await DoctorRunner.ShouldBeEmptyAsync(redis);
    }

    [Fact]
    public async Task Doctor_reports_an_unreachable_server_as_unavailable()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();

        (await DoctorRunner.ShouldBeUnavailableAsync(redis.ConnectionString, TimeSpan.FromSeconds(1))).ShouldContain("connection to Redis");
    }

    [Fact]
    public async Task Doctor_reports_a_failed_login_without_the_password()
    {
        await using var redis = await RedisServer.StartAsync(new() { Password = "right" });

        var message = await DoctorRunner.ShouldBeUnavailableAsync($"{redis.Endpoint},password=s3cret");

        message.ShouldContain("password");
        message.ShouldNotContain("s3cret");
    }

    [Fact]
    public async Task Doctor_reports_possible_leftover_keys_when_the_server_fails_during_the_run()
    {
        await using var redis = await RedisServer.StartAsync();

        // Without PUBLISH, the examination waits for a handoff message, which leaves time to kill the server.
        await redis.CliAsync("ACL", "SETUSER", "default", "-publish");
        await using var examination = DoctorRunner.Create(redis.ConnectionString, DoctorRunner.ShortTimeout);
        var running = examination.RunAsync(CancellationToken.None);
        await Eventually.BecomesTrueAsync(async () => (await redis.CliAsync("KEYS", "*:token")).Items.Count > 0, "a lock was acquired");

        await redis.KillAsync();

        (await Should.ThrowAsync<CommandException>(running)).ExitCode.ShouldBe(ExitStatus.Unavailable);
        examination.CleanupResult!.Summary.ShouldStartWith("Keys of this run might remain");
        examination.CleanupResult.Advice!.ShouldMatch("start with locks:wake:doctor-[0-9a-f]{8}: or store:revision:doctor-");
    }

    [Fact]
    public async Task Doctor_fails_with_two_independent_primaries()
    {
        await using var firstPrimary = await RedisServer.StartAsync();
        await using var secondPrimary = await RedisServer.StartAsync();

        var diagnosis = await DoctorRunner.RunAsync($"{firstPrimary.Endpoint},{secondPrimary.Endpoint}");

        diagnosis.GetCheck("servers").Status.ShouldBe(Status.Failed);
        diagnosis.GetCheck("servers").Summary.ShouldContain("multiple primaries");
        await DoctorRunner.ShouldBeEmptyAsync(firstPrimary, secondPrimary);
    }
}
