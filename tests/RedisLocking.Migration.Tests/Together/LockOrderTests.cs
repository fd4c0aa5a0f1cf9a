using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests callers from different deployments that acquire multiple locks, in interleavings that would deadlock with the wrong lock order.</summary>
[Tier.Unit]
public sealed class LockOrderTests : IDisposable
{
    private readonly TestLocks _inner = new(timeProvider: null, new DeadlockOptions { QuickVictim = true });
    private readonly TestLocks _old = new();
    private readonly ILockProvider _both;

    public LockOrderTests() => _both = _inner.TogetherWith(new DistributedSynchronizationProvider(_old));

    public void Dispose()
    {
        _inner.Dispose();
        _old.Dispose();
    }

    // If AllOf acquired all old locks first, its caller would hold "d" while waiting for "a". That would deadlock, because the holder of "a"
    // waits for "c", and the holder of "c" requests "d".
    [Fact]
    public async Task AllOf_holds_no_other_lock_while_it_waits_for_its_first_lock()
    {
        var newInstanceLease = await _inner.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var acquiringAll = _both.AllOf(_both.Mutex("d"), _both.Mutex("a")).AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await Eventually.BecomesTrueAsync(() => _inner.History.Any(lockEvent => lockEvent.Kind == LockEventKind.Refused), "AllOf found 'a' held");
        var thirdInstanceLease = await _both.Mutex("c").AcquireAsync(TimeSpan.Zero);
        var newInstanceWait = _inner.Mutex("c").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();

        var thirdInstanceNextLease = await _both.Mutex("d").TryAcquireAsync();

        await thirdInstanceNextLease.ShouldNotBeNull().DisposeAsync();
        await thirdInstanceLease.DisposeAsync();
        await (await newInstanceWait.WithTestTimeout()).DisposeAsync();
        await newInstanceLease.DisposeAsync();
        await using var lease = await acquiringAll.WithTestTimeout();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["d", "a"]);
        _old.Held.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Deadlock_between_TogetherWith_callers_has_one_victim()
    {
        var first = await HoldingFlow.StartAsync(() => _both.Mutex("a").AcquireAsync(TimeSpan.Zero));
        var second = await HoldingFlow.StartAsync(() => _both.Mutex("b").AcquireAsync(TimeSpan.Zero));
        var olderWait = first.Start(() => _both.Mutex("b").AcquireAsync(Timeout.InfiniteTimeSpan));

        await Should.ThrowAsync<LockDeadlockException>(second.Start(() => _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan)).WithTestTimeout());

        await second.DisposeAsync();
        await using var lease = await olderWait.WithTestTimeout();
    }

    [Fact]
    public async Task Deadlock_victim_receives_DeadlockException_through_the_adapter()
    {
        using var deadlock = _inner.Deadlock("a");
        var adaptedLock = new DistributedSynchronizationProvider(_both).CreateLock("a");

        await Should.ThrowAsync<Medallion.Threading.DeadlockException>(() => adaptedLock.AcquireAsync(TimeSpan.FromMinutes(5)).WithTestTimeout());
    }

    [Fact]
    public async Task AllOf_acquires_nothing_when_one_lock_is_held_in_the_old_library()
    {
        using var otherHolder = _old.Hold("b");

        (await _both.AllOf("a", "b").TryAcquireAsync()).ShouldBeNull();

        _inner.Held.ShouldBeEmpty();
        _old.Held.ShouldBeEmpty();
    }

    [Fact]
    public void AllOf_rejects_duplicate_locks_and_locks_of_the_inner_provider()
    {
        Should.Throw<ArgumentException>(() => _both.AllOf(_both.Mutex("a"), _inner.Mutex("b"))).Message.ShouldContain("'b' belongs to another provider");
        Should.Throw<ArgumentException>(() => _both.AllOf("a", "a")).Message.ShouldContain("occurs twice");
    }

    // The next holder of the RedisLocking lock immediately tries the old lock, and would find it held if it were released last.
    [Fact]
    public async Task Old_lock_is_released_before_the_RedisLocking_lock()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var next = _inner.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        _old.Held.Count.ShouldBe(1);

        await lease.DisposeAsync();

        await using (await next.WithTestTimeout())
            _old.Held.ShouldBeEmpty();
    }
}
