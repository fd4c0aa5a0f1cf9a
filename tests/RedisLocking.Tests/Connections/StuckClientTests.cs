using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests clients that don't recover even though their server is reachable.</summary>
[Tier.System]
public sealed class StuckClientTests
{
    private const int UnresponsiveEventId = 16;
    private const int RecreatedEventId = 22;

    [Fact]
    public async Task Stuck_client_is_replaced_and_callbacks_receive_the_new_client()
    {
        await using var server = await RedisServer.StartAsync();
        await AssertStuckClientIsReplacedAsync(server.ConnectionString, server);
    }

    [Fact]
    public async Task Stuck_client_of_a_Sentinel_primary_is_replaced()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await AssertStuckClientIsReplacedAsync(redis.SentinelConnectionString, redis.Primary);
    }

    [Fact]
    public async Task Client_that_is_replaced_after_a_restart_of_Redis_causes_no_warning()
    {
        await using var server = await RedisServer.StartAsync();
        await AssertRestartLogsNoWarningAsync(server.ConnectionString, server);
    }

    [Fact]
    public async Task Client_that_is_replaced_after_a_restart_of_a_Sentinel_primary_causes_no_warning()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await AssertRestartLogsNoWarningAsync(redis.SentinelConnectionString, redis.Primary);
    }

    [Fact]
    public async Task Frozen_connections_are_replaced_without_losing_a_lease()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        await using var locks = Providers.Open(
            network.Endpoint,
            options =>
            {
                options.Ttl = TimeSpan.FromMinutes(2);
                options.OperationDeadline = TimeSpan.FromSeconds(5);
            });
        await locks.WarmUpAsync();
        var held = await locks.Mutex("held").AcquireAsync(TimeSpan.FromSeconds(30));

        network.FreezeConnections();

        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync("other"), "the stuck client was replaced", TimeSpan.FromMinutes(1));
        held.ThrowIfLost();
        (await held.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task No_extra_connections_remain_after_an_outage()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server, options => options.OperationDeadline = TimeSpan.FromSeconds(5));
        (await locks.CanLockAsync("before")).ShouldBeTrue();

        await server.KillAsync();
        (await locks.CanLockAsync("meanwhile")).ShouldBeFalse();
        await server.RestartAsync();

        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync("after"), "the server is reached again", TimeSpan.FromMinutes(1));
        await Eventually.BecomesTrueAsync(async () => await CountConnectionsAsync(server) == 3,
            "one connection for calls, one for messages and one for renewals are left", TimeSpan.FromMinutes(1));
        (await locks.CanLockAsync("later")).ShouldBeTrue();
    }

    [Fact]
    public async Task Stuck_application_client_is_never_replaced()
    {
        await using var server = await RedisServer.StartAsync();
        using var application = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString, options => options.BacklogPolicy = BacklogPolicy.FailFast);
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = ServerQuery.ReplyTimeout * 5 });
        (await locks.CanLockAsync("before")).ShouldBeTrue();
        var connections = await CountConnectionsAsync(server);

        await BlockConnectionAsync(application, server);

        (await locks.CanLockAsync("after")).ShouldBeFalse();
        (await CountConnectionsAsync(server)).ShouldBe(connections);
    }

    private static async Task AssertStuckClientIsReplacedAsync(string connectionString, RedisServer server)
    {
        using var log = new RecordedLog(LogLevel.Information);
        await using var connection = RedisConnection.Create(connectionString, new MonotonicClock(TimeProvider.System), log);
        var openedClients = new ConcurrentQueue<IConnectionMultiplexer>();
        connection.WhenOpened(openedClients.Enqueue);
        var stuck = await OpenAsync(connection);

        await BlockConnectionAsync(stuck, server);
        connection.SearchForPrimary();

        await Eventually.BecomesTrueAsync(() => openedClients.Count > 1, "the stuck client was replaced");
        var next = await connection.OpenAsync();
        await next.GetDatabase().PingAsync().WithTestTimeout();
        openedClients.ShouldBe([stuck, next]);

        // On a busy machine, the client can also be disconnected during the probe, which is logged as the reason instead of a warning.
        await Eventually.BecomesTrueAsync(() => log.CountEvent(UnresponsiveEventId) + log.CountEvent(RecreatedEventId) == 1, "the replacement is logged");
    }

    private static async Task AssertRestartLogsNoWarningAsync(string connectionString, RedisServer server)
    {
        using var log = new RecordedLog(LogLevel.Information);
        await using var connection = RedisConnection.Create(connectionString, new MonotonicClock(TimeProvider.System), log);
        var previous = await OpenAsync(connection);

        // Closing the client prevents it from reconnecting, so a new client always connects first.
        await server.KillAsync();
        await Eventually.BecomesTrueAsync(() => !previous.IsConnected, "the client has detected the closed connection");
        await previous.CloseAsync();
        await server.RestartAsync();
        connection.SearchForPrimary();

        await Eventually.BecomesTrueAsync(() => log.Count("was replaced, because its connection was closed") == 1, "the replacement is logged");
        log.CountEvent(UnresponsiveEventId).ShouldBe(0);
    }

    // Redis runs no further commands of a connection that waits in BLPOP, so the client stays connected but receives no replies.
    private static async Task BlockConnectionAsync(IConnectionMultiplexer client, RedisServer server)
    {
        await client.GetDatabase().ExecuteAsync("BLPOP", ["empty", 0], CommandFlags.FireAndForget);
        await Eventually.BecomesTrueAsync(
            async () => (await server.CliAsync("CLIENT", "LIST")).Text!.Contains("cmd=blpop", StringComparison.Ordinal), "the connection is blocked");
    }

    // Newly started Sentinels might not respond immediately.
    private static async Task<IConnectionMultiplexer> OpenAsync(RedisConnection connection)
    {
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                // Observe and ignore a failure, because the next poll tries again.
                await connection.OpenAsync().ContinueWith(static opening => opening.Exception, TaskScheduler.Default);
                return connection.Current is { IsConnected: true };
            },
            "the connection is made");
        return connection.Current!;
    }

    /// <summary>Counts the server's connections, excluding the one that sends the query.</summary>
    private static async Task<int> CountConnectionsAsync(RedisServer server) =>
        (await server.CliAsync("CLIENT", "LIST")).Text!.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length - 1;
}
