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
    private readonly TestLocks _ours;
    private readonly TestLocks _old;
    private readonly ILockProvider _both;

    public TogetherTests()
    {
        _ours = new TestLocks(_time);
        _old = new TestLocks(_time);
        _both = _ours.TogetherWith(new DistributedSynchronizationProvider(_old), _time);
    }

    public void Dispose()
    {
        _ours.Dispose();
        _old.Dispose();
    }

    [Fact]
    public async Task A_holder_excludes_callers_of_each_library()
    {
        await using (var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero))
        {
            (await _ours.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            (await _old.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            (await _both.Mutex("a").TryAcquireAsync()).ShouldBeNull();
            (lease.Name.Value, lease.FencingToken).ShouldBe(("a", _ours.History[0].Token!.Value));
            (await lease.ReleaseAsync()).ShouldBeTrue();
        }

        NothingIsHeld();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_holder_in_either_library_excludes_it(bool isOld)
    {
        using var somebodyElse = (isOld ? _old : _ours).Hold("a");

        (await _both.Mutex("a").TryAcquireAsync()).ShouldBeNull();
        await Should.ThrowAsync<LockConflictException>(async () => await _both.Mutex("a").AcquireAsync(TimeSpan.Zero));

        NothingIsHeld();
    }

    [Fact]
    public async Task The_wait_is_for_both_locks()
    {
        using var old = _old.Hold("a");
        var ours = _ours.Hold("a");
        var acquiring = _both.Mutex("a").TryAcquireAsync(Wait).AsTask();
        await _time.UntilArmedAsync();
        _time.Advance(Wait / 2);
        ours.Dispose();
        await Eventually.BecomesTrueAsync(() => _ours.Held.Count == 1, "the RedisLocking lock was acquired");
        await _time.UntilArmedAsync();

        _time.Advance(Wait / 2);

        (await acquiring.WithPatience()).ShouldBeNull();
        NothingIsHeld();
    }

    [Fact]
    public async Task Cancellation_while_it_waits_for_the_old_lock_frees_ours()
    {
        using var cancellation = new CancellationTokenSource();
        using var old = _old.Hold("a");
        var acquiring = _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan, cancellation.Token).AsTask();
        await Eventually.BecomesTrueAsync(() => _ours.Held.Count == 1, "the RedisLocking lock was acquired");

        await cancellation.CancelAsync();

        (await Should.ThrowAsync<OperationCanceledException>(acquiring.WithPatience())).CancellationToken.ShouldBe(cancellation.Token);
        NothingIsHeld();
    }

    [Fact]
    public async Task A_MaxHold_that_ends_while_it_waits_for_the_old_lock_does_not_end_the_wait()
    {
        var old = _old.Hold("a");
        var acquiring = _both.Mutex("a", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(1) }).AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await Eventually.BecomesTrueAsync(() => _ours.Held.Count == 1, "the RedisLocking lock was acquired");
        _time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.BecomesTrueAsync(
            () => _ours.History.Count(happened => happened.Kind == LockEventKind.Acquired) == 2, "the RedisLocking lock was acquired again");

        old.Dispose();

        await using var lease = await acquiring.WithPatience();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task A_loss_of_our_lock_ends_the_lease_and_frees_the_old_lock_of_a_hanging_holder()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);

        _ours.Lose("a");

        await lease.Lost.CancelledAsync();
        await Eventually.BecomesTrueAsync(() => _old.Held.Count == 0, "the old lock was free");
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("RedisLocking lost it");
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task A_loss_of_the_old_lock_ends_the_lease()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);

        _old.Lose("a");

        await lease.Lost.CancelledAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("the old library lost it");
        (await lease.ReleaseAsync()).ShouldBeFalse();
        (await lease.ReleaseAsync()).ShouldBeFalse();
        NothingIsHeld();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_outage_of_either_library_is_no_conflict_and_leaves_nothing_locked(bool isOld)
    {
        using var outage = (isOld ? _old : _ours).Fail();

        await Should.ThrowAsync<LockUnavailableException>(async () => await _both.Mutex("a").TryAcquireAsync());

        NothingIsHeld();
    }

    [Fact]
    public async Task A_flow_that_holds_both_locks_does_not_wait_for_itself() =>
        await _both.Mutex("a").RunAsync(async (_, _) =>
            await Should.ThrowAsync<LockHeldByFlowException>(async () => await _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan)));

    [Fact]
    public async Task Readers_writers_and_semaphores_are_taken_in_both_libraries_too()
    {
        await using var reader = await _both.ReadLock("a").AcquireAsync(TimeSpan.Zero);
        await using var other = await _both.ReadLock("a").AcquireAsync(TimeSpan.Zero);
        (await _old.WriteLock("a").TryAcquireAsync()).ShouldBeNull();
        (await _both.WriteLock("a").TryAcquireAsync()).ShouldBeNull();
        await using var writer = await _both.WriteLock("b").AcquireAsync(TimeSpan.Zero);
        (await _old.ReadLock("b").TryAcquireAsync()).ShouldBeNull();
        await using var place = await _both.Semaphore("c", 1).AcquireAsync(TimeSpan.Zero);
        (await _old.Semaphore("c", 1).TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task A_nested_call_shares_the_lease_in_both_libraries()
    {
        var reader = _both.ReadLock("a", new() { ShareHeld = true });

        await _both.WriteLock("a").RunAsync(async (writer, stop) =>
        {
            (await reader.RunAsync((shared, _) => Task.FromResult(shared.LeaseId), stop)).ShouldBe(writer.LeaseId);
            writer.ThrowIfLost();
        });

        NothingIsHeld();
    }

    [Fact]
    public async Task What_the_old_library_does_not_have_is_refused()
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

        var readers = new DistributedSynchronizationProvider(_both).CreateUpgradeableReaderWriterLock("b");
        var exception = await Should.ThrowAsync<NotSupportedException>(async () => await readers.AcquireUpgradeableReadLockAsync());
        exception.Message.ShouldContain("does not support upgrades");
        NothingIsHeld();
    }

    [Fact]
    public void An_old_provider_on_the_same_locks_is_refused()
    {
        Should.Throw<ArgumentException>(() => _ours.TogetherWith(new DistributedSynchronizationProvider(_ours))).ParamName.ShouldBe("old");
        Should.Throw<ArgumentException>(() => _ours.TogetherWith(new DistributedLockFactory(_ours))).ParamName.ShouldBe("old");
    }

    private void NothingIsHeld()
    {
        _ours.Held.ShouldBeEmpty();
        _old.Held.ShouldBeEmpty();
    }
}
