using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.HoldOffs;

/// <summary>Tests the hold-off on a server that doesn't allow scripts to call INFO.</summary>
[Tier.System]
public sealed class ServerIdentityTests : IAsyncLifetime
{
    private static readonly TimeSpan HoldOffDuration = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ReplyTimeout = TestTimeouts.ServerCall;

    private VendorRedis _redis = null!;
    private RedisLockProvider _locks = null!;

    private RedisServer Server => _redis.Primaries[0];

    public async ValueTask InitializeAsync()
    {
        _redis = await VendorRedis.StartAsync(VendorProfile.RedisCloud, withReplicas: true);
        _locks = Open(_redis.ConnectionString);
        await _locks.InitializeAsync().WithTestTimeout();
        await AcquireAndReleaseAsync(_locks);
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Fact]
    public async Task Restart_with_data_starts_a_hold_off()
    {
        await RestartWithDataAsync();

        await ShouldBeHeldOffAsync();
    }

    [Fact]
    public async Task Failover_and_failback_start_a_hold_off()
    {
        await _redis.FailOverAsync();
        await _redis.FailOverAsync();

        await ShouldBeHeldOffAsync();
    }

    [Fact]
    public async Task Membership_markers_match_those_written_by_a_script_that_can_call_INFO()
    {
        // A direct connection can call INFO in scripts. If the markers of the two providers differed, an acquire would be held off.
        await using var direct = Open(Server.ConnectionString);

        await AcquireAndReleaseAsync(direct);
        await AcquireAndReleaseAsync(_locks);
    }

    [Fact]
    public async Task Acquisition_fails_if_the_server_restarts_between_INFO_and_the_script()
    {
        var clock = new MonotonicClock(TimeProvider.System);
        await using var connection = RedisConnection.Create(_redis.ConnectionString, clock, NullLogger.Instance);
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);
        var client = await runner.OpenAsync(clock.Now + ReplyTimeout);
        var script = ServerScript.LoadGranting(HoldOffDuration, "Mutexes/acquire.lua");

        const int TtlMilliseconds = 60_000;
        const int TokenCount = 1;
        var failure = await Should.ThrowAsync<StoreFailure>(
            () => runner.Identity.RunAsync(client, "locks:token", [TtlMilliseconds, TokenCount, "v1/a/1/b/1"], SendAsync, clock.Now + (3 * ReplyTimeout)));

        (await Server.CliAsync("EXISTS", "locks:{order:42}")).Number.ShouldBe(1, "the script treated the server as a member");
        failure.Message.ShouldContain("restarted or promoted during the call");
        failure.MayHaveRun.ShouldBeTrue();

        async Task<RedisResult> SendAsync(RedisValue[] arguments)
        {
            if (runner.Identity.IsReadByClient)
                await RestartWithDataAsync();
            await Eventually.BecomesTrueAsync(
                () => client.GetDatabase().PingAsync().ContinueWith(ping => ping.Exception is null, TaskScheduler.Default), "the client is connected");
            return await client.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.GetEvalArguments(script, ["locks:token", "locks:{order:42}"], arguments));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unverified_acquisition_whose_reply_is_lost_is_released(bool isDetached)
    {
        await using var network = TcpProxy.Start(_redis.Port);
        await using var locks = Open(network.Endpoint);
        await AcquireAndReleaseAsync(locks);
        var cut = network.CutAfterNextRequestContaining("run_id:");

        await Should.ThrowAsync<LockUnavailableException>(async () =>
        {
            if (isDetached)
                await locks.Mutex("order:42").TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
            else
                await locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout();
        });

        await cut.WithTestTimeout();
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", "locks:{order:42}")).Number == 0, "the lock was swept");
    }

    [Theory]
    [InlineData("redis_version:7.4.0")]
    [InlineData("run_id:0000000000000000000000000000000000000000")]
    public async Task Server_that_reports_no_run_ID_is_rejected(string info)
    {
        var clock = new MonotonicClock(TimeProvider.System);
        var client = Substitute.For<IConnectionMultiplexer>();
        var server = Substitute.For<IServer>();
        client.GetServers().Returns([server]);
        server.IsConnected.Returns(true);
        server.ExecuteAsync("INFO").ReturnsForAnyArgs(RedisResult.Create((RedisValue)info));
        var runner = new ScriptRunner(RedisConnection.FromClient(client, clock, NullLogger.Instance), new KeySpace("locks"), clock);
        var script = ServerScript.LoadGranting(HoldOffDuration, "HoldOffs/firstuse.lua");
        await using var realClient = await ConnectionMultiplexer.ConnectAsync(_redis.ConnectionString);

        var failure = await Should.ThrowAsync<StoreFailure>(() => runner.Identity.RunAsync(
            client,
            "locks:token",
            [],
            arguments => realClient.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.GetEvalArguments(script, ["locks:token"], arguments)),
            clock.Now + ReplyTimeout));

        failure.Message.ShouldContain("INFO has no run_id");
    }

    private async Task RestartWithDataAsync()
    {
        // Redis rejects SAVE until the background save for the replica's synchronization completes, which can be after the replica is online.
        await Eventually.BecomesTrueAsync(
            async () => (await Server.CliAsync("INFO", "persistence")).Text!.Contains("rdb_bgsave_in_progress:0", StringComparison.Ordinal),
            "no background save is in progress");
        await Server.CliAsync("SAVE");
        await Server.RestartAsync();
    }

    private async Task ShouldBeHeldOffAsync()
    {
        await using var locks = Open(_redis.ConnectionString);
        (await Should.ThrowAsync<LockUnavailableException>(() => AcquireAndReleaseAsync(locks))).Message.ShouldContain("grants nothing for another");
    }

    private static async Task AcquireAndReleaseAsync(RedisLockProvider locks) =>
        await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();

    private static RedisLockProvider Open(string connectionString) =>
        Providers.Open(connectionString, options =>
        {
            options.RestartHoldOff = HoldOffDuration;
            options.Ttl = HoldOffDuration;
            options.OperationDeadline = ReplyTimeout;
        });
}
