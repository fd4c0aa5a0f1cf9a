using RedisLocking.Jobs;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Replicas;

/// <summary>Tests acquisitions that wait for acknowledgment by replicas.</summary>
[Tier.System]
public sealed class ReplicaAcksTests : IAsyncLifetime
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private PrimaryWithReplicas _servers = null!;
    private RedisLockProvider _locks = null!;

    public async ValueTask InitializeAsync()
    {
        _servers = await PrimaryWithReplicas.StartAsync();
        _locks = _servers.Open(replicaAcks: 2);
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _servers.DisposeAsync();
    }

    [Fact]
    public async Task Acquired_lock_is_present_on_every_required_replica()
    {
        for (var round = 0; round < 50; round++)
        {
            await using var lease = await _locks.Mutex($"order:{round}").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

            foreach (var replica in _servers.Replicas)
                (await replica.CliAsync("GET", $"locks:{{order:{round}}}")).Text.ShouldBe(lease.LeaseId);
        }
    }

    [Fact]
    public async Task Job_is_not_reported_as_complete_until_the_replicas_acknowledge_it()
    {
        await using var locks = OpenWithReplicaTimeout(milliseconds: 500);

        // The number of WAIT commands when the replica was paused, or 0 until the job has run.
        var waitsAtPause = 0;
        var call = locks.Job("report", new() { Lease = new() { Ttl = LongDuration } }).RunOnceAsync(DateTimeOffset.UnixEpoch.AddSeconds(7), async (_, _) =>
        {
            _servers.Replicas[1].Pause();
            var waits = await _servers.CountCallsAsync("wait");
            Volatile.Write(ref waitsAtPause, waits);
        });
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                if (call.IsCompleted)
                    return true;
                var before = Volatile.Read(ref waitsAtPause);
                if (before <= 0)
                    return false;
                return await _servers.CountCallsAsync("wait") >= before + 2;
            },
            "the acknowledgment is retried");
        call.IsCompleted.ShouldBeFalse();

        _servers.Replicas[1].Resume();

        (await call.WithTestTimeout()).ShouldBe(JobOutcome.Completed);
        (await _servers.Replicas[1].CliAsync("HGET", "locks:{report}:job", "completed")).Text.ShouldBe("7");
    }

    [Fact]
    public async Task Every_kind_of_lock_can_be_acquired_waited_for_and_released_with_ReplicaAcks()
    {
        await using var another = _servers.Open(replicaAcks: 1);
        (IDistributedLock Here, IDistributedLock There)[] conflicts =
        [
            (_locks.Mutex("a"), another.Mutex("a")),
            (_locks.ReadLock("b"), another.WriteLock("b")),
            (_locks.Semaphore("c", 1), another.Semaphore("c", 1)),
            (_locks.AllOf("d", "e", "f"), another.AllOf("d", "e", "f")),
        ];
        foreach (var (here, there) in conflicts)
        {
            var first = await here.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            (await there.TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            var waiting = there.AcquireAsync(LongDuration).AsTask();
            (await first.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

            var second = await waiting.WithTestTimeout();
            second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
            (await second.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        }

        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Acquire_fails_and_leaves_no_lock_held_while_a_replica_is_paused()
    {
        await using var locks = OpenWithReplicaTimeout(milliseconds: 500); // Enough for the other replica to respond on a busy machine.
        _servers.Replicas[1].Pause();

        foreach (var distributedLock in (IDistributedLock[])[locks.Mutex("a"), locks.WriteLock("b"), locks.Semaphore("c", 3), locks.AllOf("d", "e")])
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => distributedLock.TryAcquireAsync().WithTestTimeout());
            failure.Message.ShouldContain("was granted, but released again, because only 1 of 2 replicas acknowledged it within 500 ms");
            await _servers.UntilNoLockIsLeftAsync();
        }

        _servers.Replicas[1].Resume();
        await _servers.UntilReplicasAcknowledgeAsync();
        await using var lease = await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Unacknowledged_handoff_passes_to_the_next_waiter_and_the_first_one_keeps_waiting()
    {
        await using var holderLocks = Providers.Open(_servers.Primary);
        await using var nextWaiterLocks = Providers.Open(_servers.Primary);
        var holder = await holderLocks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var shortTimeout = OpenWithReplicaTimeout(milliseconds: 50); // Fail quickly, because the handoff window is short.
        var waiting = shortTimeout.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await _servers.Primary.UntilQueuedAsync("locks:{order:42}", entries: 1);
        var behind = nextWaiterLocks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await _servers.Primary.UntilQueuedAsync("locks:{order:42}", entries: 2);
        _servers.Replicas[0].Pause();

        await holder.ReleaseAsync().WithTestTimeout();

        await (await behind.WithTestTimeout()).DisposeAsync();
        waiting.IsCompleted.ShouldBeFalse();
        _servers.Replicas[0].Resume();
        await (await waiting.WithTestTimeout()).DisposeAsync();
        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Unacknowledged_upgrade_keeps_the_read_lease()
    {
        await using var locks = _servers.Open(replicaAcks: 2, options => options.ReplicaTimeout = TimeSpan.FromSeconds(1));
        var reader = (IReadWriteLease)await locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _servers.Replicas[0].Pause();

        (await Should.ThrowAsync<LockUnavailableException>(() => reader.TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout()))
            .Message.ShouldContain("1 of 2 replicas");

        reader.ThrowIfLost();
        await using var other = Providers.Open(_servers.Primary);
        await using (await other.ReadLock("catalog").AcquireAsync(LongDuration).WithTestTimeout())
        {
            // Another reader can acquire the lock, so the failed upgrade has left no writer behind.
        }

        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Unacknowledged_detach_returns_no_handle()
    {
        await using var locks = _servers.Open(
            replicaAcks: 2,
            options =>
            {
                options.ReplicaTimeout = TimeSpan.FromSeconds(1);
                options.OperationDeadline = TimeSpan.FromSeconds(3);
            });
        var lease = await locks.Mutex("order:42").AcquireAsync(LongDuration).WithTestTimeout();
        _servers.Replicas[0].Pause();

        await Should.ThrowAsync<LockUnavailableException>(() => lease.DetachAsync(LongDuration).WithTestTimeout());

        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Concurrent_acquisitions_share_WAIT_commands()
    {
        const int workers = 64, roundsPerWorker = 20;
        await _locks.WarmUpAsync();

        await Task.WhenAll(Enumerable.Range(0, workers).Select(async worker =>
        {
            for (var turn = 0; turn < roundsPerWorker; turn++)
                await (await _locks.Mutex($"order:{worker}").AcquireAsync(TimeSpan.Zero)).DisposeAsync();
        })).WithTestTimeout();

        (await _servers.CountCallsAsync("wait")).ShouldBeInRange(1, workers * roundsPerWorker / 4);
    }

    [Fact]
    public async Task Lock_that_is_passed_within_the_process_is_acknowledged_only_once()
    {
        const int waiters = 100;
        var holder = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var before = await _servers.CountCallsAsync("wait");
        var waiting = Enumerable.Range(0, waiters)
            .Select(async _ => await (await _locks.Mutex("order:42").AcquireAsync(LongDuration)).DisposeAsync())
            .ToArray();

        await holder.DisposeAsync();

        await Task.WhenAll(waiting).WithTestTimeout();
        (await _servers.CountCallsAsync("wait")).ShouldBe(before);
    }

    [Fact]
    public async Task Without_ReplicaAcks_no_WAIT_is_sent_and_no_extra_key_is_written()
    {
        await using var locks = Providers.Open(_servers.Primary);
        var before = await _servers.CountCallsAsync("wait");

        await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();

        (await _servers.CountCallsAsync("wait")).ShouldBe(before);
        (await _servers.Primary.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    private RedisLockProvider OpenWithReplicaTimeout(int milliseconds) =>
        _servers.Open(replicaAcks: 2, options => options.ReplicaTimeout = TimeSpan.FromMilliseconds(milliseconds));
}
