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
    private static readonly TimeSpan Length = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan AnswerTimeout = Patience.ForCall;

    private VendorRedis _redis = null!;
    private RedisLockProvider _locks = null!;

    private RedisServer Server => _redis.Primaries[0];

    public async ValueTask InitializeAsync()
    {
        _redis = await VendorRedis.StartAsync(VendorProfile.RedisCloud, withReplicas: true);
        _locks = Open(_redis.ConnectionString);
        await _locks.InitializeAsync().WithPatience();
        await GrantsAsync(_locks);
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Fact]
    public async Task A_restart_with_the_data_is_noticed()
    {
        await RestartWithDataAsync();

        await HeldOffAsync();
    }

    [Fact]
    public async Task A_failover_and_a_failback_are_noticed()
    {
        await _redis.FailOverAsync();
        await _redis.FailOverAsync();

        await HeldOffAsync();
    }

    [Fact]
    public async Task The_marks_are_those_that_a_script_with_INFO_writes()
    {
        await using var direct = Open(Server.ConnectionString);

        await GrantsAsync(direct);
        await GrantsAsync(_locks);
    }

    [Fact]
    public async Task A_grant_does_not_count_if_the_server_restarts_between_INFO_and_the_script()
    {
        var clock = new MonotonicClock(TimeProvider.System);
        await using var connection = RedisConnection.To(_redis.ConnectionString, clock, NullLogger.Instance);
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);
        var client = await runner.OpenAsync(clock.Now + AnswerTimeout);
        var script = RedisScript.LoadGranting(Length, "Mutexes/acquire.lua");

        var failure = await Should.ThrowAsync<StoreFailure>(
            () => runner.Identity.RunAsync(client, "locks:token", [60_000, 1, "v1/a/1/b/1"], SendAsync, clock.Now + (3 * AnswerTimeout)));

        (await Server.CliAsync("EXISTS", "locks:{order:42}")).Number.ShouldBe(1, "the script took the server for a member");
        failure.Message.ShouldContain("restarted or promoted during the call");
        failure.MayHaveRun.ShouldBeTrue();

        async Task<RedisResult> SendAsync(RedisValue[] arguments)
        {
            if (runner.Identity.IsReadOutside)
                await RestartWithDataAsync();
            await Eventually.BecomesTrueAsync(
                () => client.GetDatabase().PingAsync().ContinueWith(ping => ping.Exception is null, TaskScheduler.Default), "the client is connected");
            return await client.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.Eval(script, ["locks:token", "locks:{order:42}"], arguments));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_grant_whose_answer_is_lost_was_not_checked_and_is_given_back(bool isDetached)
    {
        await using var network = TcpProxy.Start(_redis.Port);
        await using var locks = Open(network.Endpoint);
        await GrantsAsync(locks);
        var cut = network.CutAfterNextRequestContaining("run_id:");

        await Should.ThrowAsync<LockUnavailableException>(async () =>
        {
            if (isDetached)
                await locks.Mutex("order:42").TryAcquireDetachedAsync(TimeSpan.Zero).WithPatience();
            else
                await locks.Mutex("order:42").TryAcquireAsync().WithPatience();
        });

        await cut.WithPatience();
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", "locks:{order:42}")).Number == 0, "the grant was swept");
    }

    [Theory]
    [InlineData("redis_version:7.4.0")]
    [InlineData("run_id:0000000000000000000000000000000000000000")]
    public async Task A_server_that_tells_no_run_id_is_refused(string info)
    {
        var clock = new MonotonicClock(TimeProvider.System);
        var client = Substitute.For<IConnectionMultiplexer>();
        var server = Substitute.For<IServer>();
        client.GetServers().Returns([server]);
        server.IsConnected.Returns(true);
        server.ExecuteAsync("INFO").ReturnsForAnyArgs(RedisResult.Create((RedisValue)info));
        var runner = new ScriptRunner(RedisConnection.Of(client, clock, NullLogger.Instance), new KeySpace("locks"), clock);
        var withoutInfo = RedisScript.LoadGranting(Length, "HoldOffs/firstuse.lua");
        await using var real = await ConnectionMultiplexer.ConnectAsync(_redis.ConnectionString);

        var failure = await Should.ThrowAsync<StoreFailure>(() => runner.Identity.RunAsync(
            client,
            "locks:token",
            [],
            arguments => real.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.Eval(withoutInfo, ["locks:token"], arguments)),
            clock.Now + AnswerTimeout));

        failure.Message.ShouldContain("INFO has no run_id");
    }

    private async Task RestartWithDataAsync()
    {
        await Server.CliAsync("SAVE");
        await Server.RestartAsync();
    }

    private async Task HeldOffAsync()
    {
        await using var locks = Open(_redis.ConnectionString);
        (await Should.ThrowAsync<LockUnavailableException>(() => GrantsAsync(locks))).Message.ShouldContain("grants nothing for another");
    }

    private static async Task GrantsAsync(RedisLockProvider locks) =>
        await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience()).DisposeAsync();

    private static RedisLockProvider Open(string connectionString) =>
        Providers.Open(connectionString, options => (options.RestartHoldOff, options.Ttl, options.OperationDeadline) = (Length, Length, AnswerTimeout));
}
