using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>
/// Tests the provider that acquires each lock in both libraries. A second <see cref="TestLocks"/> simulates the old library, so that a test can
/// hold, lose and fail the locks of either library.
/// </summary>
[Tier.Unit]
public sealed class TogetherTests : IDisposable
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly TestLocks _inner;
    private readonly TestLocks _old;
    private readonly ILockProvider _both;

    public TogetherTests()
    {
        _inner = new TestLocks(_time);
        _old = new TestLocks(_time);
        _both = _inner.TogetherWith(new DistributedSynchronizationProvider(_old), _time);
    }

    public void Dispose()
    {
        _inner.Dispose();
        _old.Dispose();
    }

    [Fact]
    public async Task TogetherWith_holder_excludes_callers_of_both_libraries()
    {
        await using (var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero))
        {
            (await _inner.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            (await _old.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            (await _both.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            lease.Name.Value.ShouldBe("a");
            lease.FencingToken.ShouldBe(_inner.History[0].Token!.Value);
            (await lease.ReleaseAsync()).ShouldBeTrue();
        }

        AssertNothingIsHeld();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Holder_in_either_library_excludes_a_TogetherWith_caller(bool isOld)
    {
        using var otherHolder = (isOld ? _old : _inner).Hold("a");

        (await _both.Mutex("a").TryAcquireAsync()).ShouldBeNull();
        await Should.ThrowAsync<LockConflictException>(async () => await _both.Mutex("a").AcquireAsync(TimeSpan.Zero));

        AssertNothingIsHeld();
    }

    [Fact]
    public async Task Wait_time_covers_the_locks_of_both_libraries()
    {
        using var oldHolder = _old.Hold("a");
        var innerHolder = _inner.Hold("a");
        var acquiring = _both.Mutex("a").TryAcquireAsync(Wait).AsTask();
        await _time.UntilArmedAsync();
        _time.Advance(Wait / 2);
        innerHolder.Dispose();
        await Eventually.BecomesTrueAsync(() => _inner.Held.Count == 1, "the RedisLocking lock was acquired");
        await _time.UntilArmedAsync();

        _time.Advance(Wait / 2);

        (await acquiring.WithTestTimeout()).ShouldBeNull();
        AssertNothingIsHeld();
    }

    [Fact]
    public async Task Canceling_the_wait_for_the_old_lock_releases_the_RedisLocking_lock()
    {
        using var cancellation = new CancellationTokenSource();
        using var oldHolder = _old.Hold("a");
        var acquiring = _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan, cancellation.Token).AsTask();
        await Eventually.BecomesTrueAsync(() => _inner.Held.Count == 1, "the RedisLocking lock was acquired");

        await cancellation.CancelAsync();

        (await Should.ThrowAsync<OperationCanceledException>(acquiring.WithTestTimeout())).CancellationToken.ShouldBe(cancellation.Token);
        AssertNothingIsHeld();
    }

    [Fact]
    public async Task Wait_for_the_old_lock_continues_after_MaxHold_elapses()
    {
        var oldHolder = _old.Hold("a");
        var acquiring = _both.Mutex("a", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(1) }).AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await Eventually.BecomesTrueAsync(() => _inner.Held.Count == 1, "the RedisLocking lock was acquired");
        _time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.BecomesTrueAsync(
            () => _inner.History.Count(lockEvent => lockEvent.Kind == LockEventKind.Acquired) == 2, "the RedisLocking lock was acquired again");

        oldHolder.Dispose();

        await using var lease = await acquiring.WithTestTimeout();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Losing_the_RedisLocking_lock_cancels_Lost_and_releases_the_old_lock()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);

        _inner.Lose("a");

        await lease.Lost.WaitForCancellationAsync();
        await Eventually.BecomesTrueAsync(() => _old.Held.Count == 0, "the old lock was free");
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("RedisLocking lost it");
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task Losing_the_old_lock_cancels_Lost()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);

        _old.Lose("a");

        await lease.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("the old library lost it");
        (await lease.ReleaseAsync()).ShouldBeFalse();

        // A second release returns the same result.
        (await lease.ReleaseAsync()).ShouldBeFalse();
        AssertNothingIsHeld();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Outage_of_either_library_throws_LockUnavailableException_and_leaves_nothing_locked(bool isOld)
    {
        using var outage = (isOld ? _old : _inner).Fail();

        await Should.ThrowAsync<LockUnavailableException>(async () => await _both.Mutex("a").TryAcquireAsync());

        AssertNothingIsHeld();
    }

    [Fact]
    public async Task Recursive_TogetherWith_acquisition_throws_LockHeldByFlowException() =>
        await _both.Mutex("a").RunAsync(async (_, _) =>
            await Should.ThrowAsync<LockHeldByFlowException>(async () => await _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan)));

    [Fact]
    public async Task Read_locks_write_locks_and_semaphores_are_acquired_in_both_libraries()
    {
        await using var reader = await _both.ReadLock("a").AcquireAsync(TimeSpan.Zero);
        await using var other = await _both.ReadLock("a").AcquireAsync(TimeSpan.Zero);
        (await _old.WriteLock("a").TryAcquireAsync()).ShouldBeNull();
        (await _both.WriteLock("a").TryAcquireAsync()).ShouldBeNull();

        await using var writer = await _both.WriteLock("b").AcquireAsync(TimeSpan.Zero);
        (await _old.ReadLock("b").TryAcquireAsync()).ShouldBeNull();

        await using var permit = await _both.Semaphore("c", 1).AcquireAsync(TimeSpan.Zero);
        (await _old.Semaphore("c", 1).TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task A_nested_call_shares_the_lease_in_both_libraries()
    {
        var sharingReadLock = _both.ReadLock("a", new() { ShareHeld = true });

        await _both.WriteLock("a").RunAsync(async (writer, cancellationToken) =>
        {
            (await sharingReadLock.RunAsync((shared, _) => Task.FromResult(shared.LeaseId), cancellationToken)).ShouldBe(writer.LeaseId);
            writer.ThrowIfLost();
        });

        AssertNothingIsHeld();
    }

    [Fact]
    public async Task Features_that_the_old_library_lacks_throw_NotSupportedException()
    {
        Should.Throw<NotSupportedException>(() => _both.Election("a"));
        Should.Throw<NotSupportedException>(() => _both.Mutex("a", new() { MinHold = Wait })).Message.ShouldContain("MinHold");
        await Should.ThrowAsync<NotSupportedException>(async () => await _both.OpenSessionAsync(Wait));
        await Should.ThrowAsync<NotSupportedException>(async () => await _both.Mutex("a").TryAcquireDetachedAsync(Wait));
        await using (var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero))
        {
            await Should.ThrowAsync<NotSupportedException>(async () => await lease.DetachAsync());
            lease.ThrowIfLost();
        }

        var upgradeableLock = new DistributedSynchronizationProvider(_both).CreateUpgradeableReaderWriterLock("b");
        var exception = await Should.ThrowAsync<NotSupportedException>(async () => await upgradeableLock.AcquireUpgradeableReadLockAsync());
        exception.Message.ShouldContain("does not support upgrades");
        AssertNothingIsHeld();
    }

    [Fact]
    public void TogetherWith_rejects_an_adapter_for_the_same_provider()
    {
        Should.Throw<ArgumentException>(() => _inner.TogetherWith(new DistributedSynchronizationProvider(_inner))).ParamName.ShouldBe("old");
        Should.Throw<ArgumentException>(() => _inner.TogetherWith(new DistributedLockFactory(_inner))).ParamName.ShouldBe("old");
    }

    private void AssertNothingIsHeld()
    {
        _inner.Held.ShouldBeEmpty();
        _old.Held.ShouldBeEmpty();
    }
}
