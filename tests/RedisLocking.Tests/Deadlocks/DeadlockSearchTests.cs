using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Deadlocks;

/// <summary>Tests the Redis commands that deadlock detection sends, and its behavior when Redis fails.</summary>
[Tier.Redis]
public sealed class DeadlockSearchTests
{
    private const string ReportsKey = "locks:waits";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan SearchAfter = TimeSpan.FromMilliseconds(50);

    [Fact]
    [Tier.System]
    public async Task A_deadlock_is_counted_and_logged_once_and_leaves_no_report()
    {
        await using var server = await RedisServer.StartAsync();
        using var measured = new Measurements();
        using var log = new RecordedLog(LogLevel.Warning);

        await ShouldHaveOneVictimAsync(() => new RedisLockProvider(CreateOptions(server.ConnectionString), loggerFactory: log, meterFactory: measured));

        measured.Sum("redislocking.deadlocks", "redislocking.lock.kind=mutex").ShouldBe(1);
        measured.Sum("redislocking.deadlock.victims", "redislocking.lock.kind=mutex").ShouldBe(1);
        log.Count("Deadlock: this caller holds").ShouldBe(1);
        await Eventually.BecomesTrueAsync(async () => await server.GetKeysAsync() is ["locks:token"], "the reports have expired");
    }

    [Fact]
    public async Task Deadlock_victim_is_failed_even_if_a_meter_listener_throws()
    {
        await using var server = await RedisServer.StartAsync();
        using var meters = new Measurements();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("redislocking.deadlock", StringComparison.Ordinal) && instrument.Meter.Scope == meters)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => throw new InvalidOperationException("A bug of the application."));
        listener.Start();
        await using var locks = new RedisLockProvider(CreateOptions(server.ConnectionString), meterFactory: meters);
        var semaphore = locks.Semaphore("smtp", 1);

        // The caller waits for the only permit, which it already holds. The second round shows that detection survived the exception.
        for (var deadlock = 0; deadlock < 2; deadlock++)
            (await semaphore.RunAsync(LongWait, (_, ct) => semaphore.TryAcquireAsync(LongWait, ct).AsTask()).WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [Tier.System]
    [InlineData("holds nothing")]
    [InlineData("is for the first of multiple locks")]
    [InlineData("is short")]
    [InlineData("does not search")]
    public async Task Wait_that_cannot_be_a_victim_sends_no_deadlock_detection_command(string wait)
    {
        await using var server = await RedisServer.StartAsync();
        var options = CreateOptions(server.ConnectionString);
        options.Deadlocks = new() { Detect = wait != "does not search", SearchAfter = wait == "is short" ? LongWait / 2 : SearchAfter };
        await using var locks = new RedisLockProvider(options);
        var otherHolder = await HoldingFlow.StartAsync(() => locks.Mutex("b").AcquireAsync(LongWait));
        var holdsAnotherLock = wait is "is short" or "does not search";
        await using var held = holdsAnotherLock ? await locks.Mutex("a").AcquireAsync(LongWait) : null;

        // Record every command in the slow log.
        await server.CliAsync("CONFIG", "SET", "slowlog-log-slower-than", "0");

        var requested = wait == "is for the first of multiple locks" ? locks.AllOf("b", "c") : locks.Mutex("b");
        var waiting = requested.AcquireAsync(LongWait).AsTask();

        // Wait long enough for a search to start if this wait could be a victim.
        await Task.Delay(8 * SearchAfter);
        await otherHolder.DisposeAsync();
        await (await waiting.WithTestTimeout()).DisposeAsync();

        var commands = (await server.CliAsync("SLOWLOG", "GET", "128")).ToString();
        commands.ShouldContain("locks:{b}");
        commands.ShouldNotContain(ReportsKey);
    }

    [Fact]
    public async Task Deadlock_detection_skips_unreadable_reports()
    {
        await using var server = await RedisServer.StartAsync();

        // The score is the expiration time of a report, which is far in the future here.
        foreach (var member in new[] { "text", "p {", "p []", """p {"version":2}""", """p {"version":1,"waits":[{"id":1,"lock":""}]}""" })
            await server.CliAsync("ZADD", ReportsKey, "9000000000000", member);

        await ShouldHaveOneVictimAsync(() => new RedisLockProvider(CreateOptions(server.ConnectionString)));
    }

    [Fact]
    public async Task Failed_deadlock_detection_is_retried_and_fails_no_wait()
    {
        await using var server = await RedisServer.StartAsync();
        using var log = new RecordedLog(LogLevel.Warning);

        // The reports are a sorted set, so every search fails while the key holds a string.
        await server.CliAsync("SET", ReportsKey, "of another program");

        var deadlock = ShouldHaveOneVictimAsync(() => new RedisLockProvider(CreateOptions(server.ConnectionString), loggerFactory: log));
        await Eventually.BecomesTrueAsync(() => log.Count("The search for deadlocks failed") == 2, "both providers have logged the failure");
        deadlock.IsCompleted.ShouldBeFalse();
        await server.CliAsync("DEL", ReportsKey);

        await deadlock;
        log.Count("The search for deadlocks failed").ShouldBe(2);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Deadlock_detection_needs_only_the_mutex_permissions()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules(DocumentedPermissions.Mutexes));

        await ShouldHaveOneVictimAsync(() => new RedisLockProvider(CreateOptions(redis.Server.ConnectionString)));
    }

    [Fact]
    [Tier.System]
    public async Task Cycle_across_two_Cluster_nodes_is_detected()
    {
        await using var cluster = await RedisCluster.StartAsync();
        var primaryOfA = await cluster.GetPrimaryAsync(await cluster.GetSlotAsync("a"));
        var primaryOfB = await cluster.GetPrimaryAsync(await cluster.GetSlotAsync("b"));
        primaryOfA.ShouldNotBe(primaryOfB);

        await ShouldHaveOneVictimAsync(() => new RedisLockProvider(CreateOptions(cluster.ConnectionString)));
    }

    [Fact]
    [Tier.System]
    public async Task Quorum_deadlock_detection_uses_the_next_server_when_one_rejects_the_call()
    {
        await using RedisServer a = await RedisServer.StartAsync(), b = await RedisServer.StartAsync(), c = await RedisServer.StartAsync();
        var servers = new[] { a, b, c }.OrderBy(server => server.Endpoint, StringComparer.Ordinal).ToList();

        // The reports are a sorted set, so the first server rejects every search while the key holds a string.
        await servers[0].CliAsync("SET", ReportsKey, "of another program");
        await using (var first = Open())
            await first.InitializeAsync();

        await ShouldHaveOneVictimAsync(Open);

        RedisQuorumLockProvider Open()
        {
            // Give each provider the servers in a different order, which must not affect the server that it uses for detection.
            servers.Reverse();
            var options = CreateOptions(connectionString: null);
            options.Quorum = servers.ConvertAll(server => server.ConnectionString);
            return new RedisQuorumLockProvider(options);
        }
    }

    [Fact]
    public async Task The_lock_order_is_read_from_the_configuration()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("ConnectionStrings:Redis", "127.0.0.1:1"), new("RedisLocking:Deadlocks:Order:0", "user:")])
            .Build();
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddRedisLocks().BuildServiceProvider();

        await Should.ThrowAsync<LockOrderException>(
            () => services.GetRequiredService<ILockProvider>().AllOf("order:1", "user:1").AcquireAsync(LongWait).AsTask());
    }

    private static RedisLockOptions CreateOptions(string? connectionString) => new()
    {
        ConnectionString = connectionString,
        OperationDeadline = TestTimeouts.ServerCall,
        Deadlocks = { SearchAfter = SearchAfter, QuickVictim = true },
    };

    /// <summary>Makes two providers acquire the locks "a" and "b" in opposite orders, and asserts that exactly one of their waits fails.</summary>
    private static async Task ShouldHaveOneVictimAsync<TProvider>(Func<TProvider> open)
        where TProvider : ILockProvider, IAsyncDisposable
    {
        await using TProvider provider = open(), other = open();
        var first = await HoldingFlow.StartAsync(() => provider.Mutex("a").AcquireAsync(LongWait));
        var second = await HoldingFlow.StartAsync(() => other.Mutex("b").AcquireAsync(LongWait));

        var acquired = await Task.WhenAll(TryAcquireInFlowAsync(first, provider.Mutex("b")), TryAcquireInFlowAsync(second, other.Mutex("a"))).WithTestTimeout();
        acquired.ShouldBe([true, false], ignoreOrder: true);
    }

    private static async Task<bool> TryAcquireInFlowAsync(HoldingFlow<ILockLease> flow, IDistributedLock wanted)
    {
        await using var held = flow;
        await using var lease = await flow.Start(() => wanted.TryAcquireAsync(LongWait));
        return lease is not null;
    }
}
