using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests that all providers, including wrapped ones, can share one list of leases for each async flow.</summary>
[Tier.Unit]
public sealed class SharedFlowTests : IDisposable
{
    private static readonly TimeSpan Forever = Timeout.InfiniteTimeSpan;

    private readonly InMemoryLockProvider _memory = new(new() { Deadlocks = { Recursion = LockRuleAction.Refuse, Order = { "a", "b" } } });
    private readonly TestLocks _inner = new(timeProvider: null, new DeadlockOptions { QuickVictim = true });
    private readonly TestLocks _old = new();
    private readonly ILockProvider _both;

    public SharedFlowTests() => _both = _inner.TogetherWith(new DistributedSynchronizationProvider(_old));

    public void Dispose()
    {
        _memory.Dispose();
        _inner.Dispose();
        _old.Dispose();
    }

    [Fact]
    public async Task The_rules_of_a_provider_apply_only_to_its_own_leases()
    {
        await using var first = await _both.Mutex("a").AcquireAsync(Forever);
        await using var second = await _both.Mutex("b").AcquireAsync(Forever);
        using var scope = new LockLeaseAccessor().Enter(first);

        // This request would violate both the order and the recursion rule if the leases of the other provider counted.
        await using var memoryLease = await _memory.Mutex("a").AcquireAsync(Forever);

        Should.Throw<LockHeldByFlowException>(() => _memory.Mutex("a").AcquireAsync(Forever).AsTask());
    }

    // Each request passes through three providers. If each of them added an entry, the flow's list would overflow and omit the 63rd lease.
    [Fact]
    public async Task Wrapped_lease_occupies_one_entry_in_the_lease_list_of_a_flow()
    {
        for (var number = 1; number <= 62; number++)
            await _both.Mutex($"wrapped:{number}").AcquireAsync(Forever);

        // The list has room for 64 entries. When it is full, a new request replaces the latest entry.
        await using var lease63 = await _memory.Mutex("a").AcquireAsync(Forever);
        await using var lease64 = await _memory.Mutex("b").AcquireAsync(Forever);
        await using var lease65 = await _memory.Mutex("c").AcquireAsync(Forever);

        Should.Throw<LockHeldByFlowException>(() => _memory.Mutex("a").TryAcquireAsync().AsTask());
    }

    [Fact]
    public async Task Deadlock_is_detected_when_a_flow_also_holds_a_lease_of_another_provider()
    {
        var otherFlow = await HoldingFlow.StartAsync(() => _both.Mutex("a").AcquireAsync(TimeSpan.Zero));
        await using var leaseOnB = await _both.Mutex("b").AcquireAsync(TimeSpan.Zero);
        await using var memoryLease = await _memory.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var olderWait = otherFlow.Start(() => _both.Mutex("b").AcquireAsync(Forever));

        var victimWait = _both.Mutex("a").AcquireAsync(Forever);

        await Should.ThrowAsync<LockDeadlockException>(victimWait.WithTestTimeout());
        await leaseOnB.DisposeAsync();
        await using var lease = await olderWait.WithTestTimeout();
    }

    [Fact]
    public void AllOf_rejects_a_multi_lock_of_another_provider() =>
        Should.Throw<ArgumentException>(() => _memory.AllOf(_memory.Mutex("a"), _both.AllOf("b", "c")))
            .Message.ShouldStartWith("Lock 'b' belongs to another provider");
}
