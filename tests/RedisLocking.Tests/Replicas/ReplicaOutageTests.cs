using Microsoft.Extensions.Logging;
using RedisLocking.Tests.Permits;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Replicas;

/// <summary>Tests callers that wait for a lock while too few replicas acknowledge writes.</summary>
[Tier.System]
public sealed class ReplicaOutageTests : IAsyncLifetime
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private PrimaryWithReplicas _servers = null!;

    public static TheoryData<string> LockTypes => ["mutex", "semaphore", "reader", "writer", "multiple"];

    public async ValueTask InitializeAsync() => _servers = await PrimaryWithReplicas.StartAsync();

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Theory]
    [MemberData(nameof(LockTypes))]
    public async Task Waiters_hold_no_lock_while_a_replica_is_paused_and_acquire_it_afterward(string lockType)
    {
        await using var locks = await OpenAsync(maxOutage: LongWait);
        _servers.Replicas[0].Pause();
        var waiters = Enumerable.Range(0, 5).Select(async _ =>
        {
            await using var lease = await CreateLock(locks, lockType).AcquireAsync(LongWait);
        }).ToArray();

        await UntilWaitingForReplicasAsync(locks);
        await _servers.UntilNoLockIsLeftAsync();
        waiters.ShouldAllBe(waiter => !waiter.IsCompleted);
        _servers.Replicas[0].Resume();

        await Task.WhenAll(waiters).WithTestTimeout();
    }

    [Fact]
    public async Task Paused_replica_is_logged_although_no_waiter_fails()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var options = new RedisLockOptions
        {
            ConnectionString = _servers.Primary.ConnectionString,
            ReplicaAcks = 2,
            OperationDeadline = TestTimeouts.ServerCall,
            MaxOutage = LongWait,
        };
        await using var locks = new RedisLockProvider(options, loggerFactory: log);
        _servers.Replicas[0].Pause();

        var waiting = locks.Mutex("order").AcquireAsync(LongWait).AsTask();

        await Eventually.BecomesTrueAsync(() => log.Count("of 2 replicas") == 1, "the cause was logged");
        _servers.Replicas[0].Resume();
        await using var lease = await waiting.WithTestTimeout();
    }

    [Fact]
    public async Task Waiting_upgrade_keeps_its_read_lease_and_succeeds_after_the_replica_resumes()
    {
        await using var locks = await OpenAsync(maxOutage: LongWait);
        await using var reader = (IReadWriteLease)await locks.ReadLock("catalog").AcquireAsync(LongWait).WithTestTimeout();
        _servers.Replicas[0].Pause();
        var upgrade = reader.UpgradeAsync(LongWait).AsTask();

        await UntilWaitingForReplicasAsync(locks);
        await _servers.Primary.UntilHoldersAreAsync("locks:{catalog}", reader.LeaseId);
        _servers.Replicas[0].Resume();

        await using var writer = await upgrade.WithTestTimeout();
        writer.ThrowIfLost();
    }

    [Theory]
    [InlineData("mutex", 1, 300)]
    [InlineData("mutex", 300, 1)]
    [InlineData("semaphore", 1, 300)]
    [InlineData("semaphore", 300, 1)]
    public async Task Wait_for_replicas_is_limited_by_the_timeout_and_by_MaxOutage(string lockType, int waitSeconds, int maxOutageSeconds)
    {
        await using var locks = await OpenAsync(TimeSpan.FromSeconds(maxOutageSeconds));
        _servers.Replicas[0].Pause();

        var waiting = CreateLock(locks, lockType).AcquireAsync(TimeSpan.FromSeconds(waitSeconds)).AsTask();

        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Message.ShouldContain("replicas");
        await _servers.UntilNoLockIsLeftAsync();
    }

    private static IDistributedLock CreateLock(RedisLockProvider locks, string lockType) => lockType switch
    {
        "mutex" => locks.Mutex("order"),
        "semaphore" => locks.Semaphore("order", 2),
        "reader" => locks.ReadLock("order"),
        "writer" => locks.WriteLock("order"),
        _ => locks.AllOf(["order", "stock"]),
    };

    private static Task UntilWaitingForReplicasAsync(IHasConnections locks) =>
        Eventually.BecomesTrueAsync(() => locks.Runners.Last().Availability.HasOutage, "a probe has missed its acknowledgment");

    private async Task<RedisLockProvider> OpenAsync(TimeSpan maxOutage)
    {
        var locks = _servers.Open(replicaAcks: 2, options =>
        {
            options.ReplicaTimeout = TimeSpan.FromMilliseconds(200);
            options.OperationDeadline = TimeSpan.FromSeconds(3);
            options.MaxOutage = maxOutage;
        });
        await locks.WarmUpAsync();
        return locks;
    }
}
