using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

public sealed class OneServerTests
{
    [Fact]
    public async Task A_safe_server_passes_and_keeps_its_keys_and_settings()
    {
        await using var redis = await RedisServer.StartAsync(Examined.Safe);
        await redis.CliAsync("MSET", "locks:{mutex}", "mine", "locks:token", "7", "store:revision", "7");

        var diagnosis = await Examined.RunAsync(redis.ConnectionString);

        diagnosis.ShouldHaveOnly();
        diagnosis.Setup.ShouldBe("single");
        diagnosis.Checks.Where(check => check.Status == Status.Skipped).Select(check => check.Id).ShouldBe(["sentinels", "replica-acks"]);
        (await redis.CliAsync("DBSIZE")).Number.ShouldBe(3);
        (await redis.CliAsync("MGET", "locks:{mutex}", "locks:token", "store:revision")).Texts.ShouldBe(["mine", "7", "7"]);
        (await redis.CliAsync("INFO", "commandstats")).Text!.ShouldNotMatch(@"cmdstat_(flush|keys|config\|(?!get)|script\|flush|acl)");
    }

    [Fact]
    public async Task Another_database_is_left_empty()
    {
        await using var redis = await RedisServer.StartAsync(Examined.Safe);

        (await Examined.RunAsync($"{redis.ConnectionString},defaultDatabase=3")).ShouldHaveOnly();

        (await redis.CliAsync("INFO", "keyspace")).Text!.ShouldNotContain("db");
    }

    [Fact]
    public async Task A_server_that_fills_up_is_a_warning_and_then_a_failure_with_advice()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("SETRANGE", "filler", "50000000", "x");
        var used = Node.Number(Node.Pairs((await redis.CliAsync("INFO", "memory")).Text!.Split("\r\n"), ':')["used_memory"]);

        await redis.CliAsync("CONFIG", "SET", "maxmemory", $"{used * 100 / 92}");
        var nearlyFull = await Examined.RunAsync(redis.ConnectionString);
        await redis.CliAsync("CONFIG", "SET", "maxmemory", "10mb");
        var full = await Examined.RunAsync(redis.ConnectionString);

        nearlyFull.ShouldHaveOnly(("memory", Status.Warning), ("persistence", Status.Warning));
        full.ShouldHaveOnly(("memory", Status.Failed), ("persistence", Status.Warning), ("mutex", Status.Failed), ("values", Status.Failed));
        full.Check("mutex").ShouldBe(new Check("mutex", Status.Failed, "Redis has reached its maxmemory, so writes are rejected.", Memory.Cure));
        full.Check("values").Advice.ShouldBe(Memory.Cure);
        (await redis.CliAsync("KEYS", "*")).Texts.ShouldBe(["filler"]);
    }

    [Fact]
    public async Task A_primary_without_its_required_replicas_fails_with_advice()
    {
        await using var redis = await RedisServer.StartAsync(new() { ExtraArguments = ["--min-replicas-to-write", "1"] });

        var diagnosis = await Examined.RunAsync(redis.ConnectionString, Examined.Short);

        diagnosis.Check("replicas").Status.ShouldBe(Status.Failed);
        diagnosis.Check("mutex").Advice.ShouldBe(Replication.CureOfTooFew);
    }

    [Fact]
    public async Task An_interruption_at_any_point_leaves_no_key()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(redis.Port);
        await Examined.RunAsync(proxy.Endpoint);
        var all = proxy.ScriptCalls;

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ =>
        {
            await using var own = TcpProxy.Start(redis.Port);
            await using var examination = Examined.Begin(own.Endpoint);
            using var interruption = new CancellationTokenSource();
            var running = examination.RunAsync(interruption.Token);
            var calls = Random.Shared.NextInt64(1, all);
            while (own.ScriptCalls < calls && !running.IsCompleted)
                await Task.Delay(1);
            await interruption.CancelAsync();
            await ((Task)running).WithPatience().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            // The first script might be part of the read-only survey, which needs no cleanup.
            examination.Cleaned?.ShouldBe(Verdict.Ok("No key of this run is left."));
        }));

        await Examined.ShouldBeEmptyAsync(redis);
    }

    [Fact]
    public async Task A_server_that_is_away_is_unavailable()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();

        (await Examined.UnavailableAsync(redis.ConnectionString, TimeSpan.FromSeconds(1))).ShouldContain("connection to Redis");
    }

    [Fact]
    public async Task A_refused_login_is_named_without_the_password()
    {
        await using var redis = await RedisServer.StartAsync(new() { Password = "right" });

        var message = await Examined.UnavailableAsync($"{redis.Endpoint},password=s3cret");

        message.ShouldContain("password");
        message.ShouldNotContain("s3cret");
    }

    [Fact]
    public async Task A_server_that_goes_away_later_is_unavailable_and_may_keep_keys()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("ACL", "SETUSER", "default", "-publish");
        await using var examination = Examined.Begin(redis.ConnectionString, Examined.Short);
        var running = examination.RunAsync(CancellationToken.None);
        await Eventually.BecomesTrueAsync(async () => (await redis.CliAsync("KEYS", "*:token")).Items.Count > 0, "a lock was granted");

        await redis.KillAsync();

        (await Should.ThrowAsync<FailedException>(running)).ExitCode.ShouldBe(69);
        examination.Cleaned!.Summary.ShouldStartWith("Keys of this run might remain");
        examination.Cleaned.Advice!.ShouldMatch("start with locks:wake:doctor-[0-9a-f]{8}: or store:revision:doctor-");
    }

    [Fact]
    public async Task Two_independent_primaries_fail()
    {
        await using var one = await RedisServer.StartAsync();
        await using var other = await RedisServer.StartAsync();

        var diagnosis = await Examined.RunAsync($"{one.Endpoint},{other.Endpoint}");

        diagnosis.Check("servers").Status.ShouldBe(Status.Failed);
        diagnosis.Check("servers").Summary.ShouldContain("multiple primaries");
        await Examined.ShouldBeEmptyAsync(one, other);
    }
}
