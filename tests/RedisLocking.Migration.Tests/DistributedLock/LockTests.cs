using System.Runtime.CompilerServices;
using Medallion.Threading;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the adapter's mutex against the timeout, cancellation, loss and disposal behavior that DistributedLock documents.</summary>
[Tier.Unit]
public sealed class LockTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly TestLocks _locks;
    private readonly DistributedSynchronizationProvider _provider;

    public LockTests()
    {
        _locks = new TestLocks(_time);
        _provider = new DistributedSynchronizationProvider(_locks);
    }

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Adapter_mutex_has_one_holder_at_a_time()
    {
        var reportLock = _provider.CreateLock("report");
        var handle = await reportLock.AcquireAsync();

        (await _provider.CreateLock("report").TryAcquireAsync()).ShouldBeNull();
        (await _locks.Mutex("report").TryAcquireAsync()).ShouldBeNull();
        await handle.DisposeAsync();

        await using var next = await reportLock.TryAcquireAsync();
        next.ShouldNotBeNull();
        reportLock.Name.ShouldBe("report");
    }

    [Fact]
    public async Task AcquireAsync_throws_TimeoutException_when_the_lock_stays_held()
    {
        using var otherHolder = _locks.Hold("report");
        var acquiring = _provider.CreateLock("report").AcquireAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();
        _time.Advance(Timeout - TimeSpan.FromMilliseconds(1));
        acquiring.IsCompleted.ShouldBeFalse();

        _time.Advance(TimeSpan.FromMilliseconds(1));

        var exception = await Should.ThrowAsync<TimeoutException>(acquiring.WithTestTimeout());
        exception.Message.ShouldBe("Timed out after 5 s while waiting for lock 'report', which is held by another caller.");
    }

    [Fact]
    public async Task TryAcquireAsync_returns_null_when_the_lock_stays_held()
    {
        using var otherHolder = _locks.Hold("report");
        var acquiring = _provider.CreateLock("report").TryAcquireAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();

        _time.Advance(Timeout);

        (await acquiring.WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task AcquireAsync_without_a_timeout_waits_until_the_lock_is_released()
    {
        var otherHolder = _locks.Hold("report");
        var acquiring = _provider.CreateLock("report").AcquireAsync().AsTask();
        _time.Advance(TimeSpan.FromDays(30));
        acquiring.IsCompleted.ShouldBeFalse();

        otherHolder.Dispose();

        await (await acquiring.WithTestTimeout()).DisposeAsync();
    }

    [Fact]
    public async Task Canceled_wait_throws_and_leaves_nothing_locked()
    {
        using var cancellation = new CancellationTokenSource();
        var otherHolder = _locks.Hold("report");
        var acquiring = _provider.CreateLock("report").AcquireAsync(cancellationToken: cancellation.Token).AsTask();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(acquiring.WithTestTimeout());
        otherHolder.Dispose();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Cancellation_after_the_acquisition_does_not_release_the_lock()
    {
        using var cancellation = new CancellationTokenSource();
        await using var handle = await _provider.CreateLock("report").AcquireAsync(cancellationToken: cancellation.Token);

        await cancellation.CancelAsync();

        handle.HandleLostToken.IsCancellationRequested.ShouldBeFalse();
        _locks.Held.ShouldBe(["report"]);
    }

    [Fact]
    public async Task Lost_handle_cancels_HandleLostToken_and_can_still_be_disposed()
    {
        var handle = await _provider.CreateLock("report").AcquireAsync();
        handle.HandleLostToken.CanBeCanceled.ShouldBeTrue();

        _locks.Lose("report");

        handle.HandleLostToken.IsCancellationRequested.ShouldBeTrue();
        await handle.DisposeAsync();
    }

    [Fact]
    public async Task Disposing_a_handle_twice_does_not_release_the_next_holders_lock()
    {
        var handle = await _provider.CreateLock("report").AcquireAsync();
        await handle.DisposeAsync();
        await using var next = await _provider.CreateLock("report").AcquireAsync();

        await handle.DisposeAsync();
        handle.Dispose();

        _locks.Held.ShouldBe(["report"]);
        Should.Throw<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task Acquisition_throws_LockUnavailableException_during_an_outage()
    {
        using var outage = _locks.Fail();

        await Should.ThrowAsync<LockUnavailableException>(async () => await _provider.CreateLock("report").TryAcquireAsync());
        await Should.ThrowAsync<LockUnavailableException>(async () => await _provider.CreateLock("report").AcquireAsync(Timeout));
    }

    [Fact]
    public Task Recursive_acquisition_throws_DeadlockException() =>
        _locks.Mutex("report").RunAsync(async (_, _) =>
            await Should.ThrowAsync<DeadlockException>(async () => await _provider.CreateLock("report").AcquireAsync()));

    [Fact]
    public async Task Wait_behind_a_deadlock_of_other_callers_throws_TimeoutException()
    {
        var forever = System.Threading.Timeout.InfiniteTimeSpan;

        // Two flows deadlock: each holds one lock and waits for the other's.
        await using var first = await HoldingFlow.StartAsync(() => _locks.Mutex("a").AcquireAsync(forever));
        await using var second = await HoldingFlow.StartAsync(() => _locks.Mutex("b").AcquireAsync(forever));
        _ = first.Start(() => _locks.Mutex("b").AcquireAsync(forever));
        _ = second.Start(() => _locks.Mutex("a").AcquireAsync(forever));

        var adapterWait = _provider.CreateLock("a").AcquireAsync(Timeout).AsTask();
        var directWait = _locks.Mutex("a").AcquireAsync(Timeout).AsTask();

        _time.Advance(Timeout);

        await Should.ThrowAsync<LockDeadlockException>(directWait.WithTestTimeout());
        await Should.ThrowAsync<TimeoutException>(adapterWait);
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(int.MaxValue + 1L)]
    public void Out_of_range_timeout_throws_synchronously(long milliseconds)
    {
        var timeout = TimeSpan.FromMilliseconds(milliseconds);
        var report = _provider.CreateLock("report");

        Should.Throw<ArgumentOutOfRangeException>(() => report.TryAcquireAsync(timeout).AsTask()).ParamName.ShouldBe("timeout");
        Should.Throw<ArgumentOutOfRangeException>(() => report.AcquireAsync(timeout).AsTask()).ParamName.ShouldBe("timeout");
        Should.Throw<ArgumentOutOfRangeException>(() => report.Acquire(timeout)).ParamName.ShouldBe("timeout");
    }

    [Fact]
    public void CreateLock_throws_for_a_null_name() => Should.Throw<ArgumentNullException>(() => _provider.CreateLock(null!)).ParamName.ShouldBe("name");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handle_that_is_garbage_collected_logs_a_warning_and_keeps_its_lock_for_one_TTL(bool isUpgradeable)
    {
        using var log = new RecordedLog(LogLevel.Warning);
        using var locks = new InMemoryLockProvider(new InMemoryLockOptions(), _time, log);
        var provider = new DistributedSynchronizationProvider(locks, new LeaseOptions { Ttl = Timeout }, _time);
        AcquireAndDrop(provider, isUpgradeable);

        GC.Collect();
        await _time.UntilArmedAsync();
        _time.Advance(Timeout - TimeSpan.FromMilliseconds(1));

        (await locks.Administration.FindAsync("report")).ShouldNotBeNull();
        await Eventually.BecomesTrueAsync(() => log.Count("lock 'report' was garbage collected") == 1, "the warning was logged");

        _time.Advance(TimeSpan.FromMilliseconds(1));

        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.ListAsync()).Locks.Count == 0, "all locks were released");
    }

    // This is a separate method because the caller's stack frame would keep the handle alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AcquireAndDrop(DistributedSynchronizationProvider provider, bool isUpgradeable) =>
        _ = isUpgradeable ? provider.AcquireUpgradeableReadLock("report") : provider.AcquireLock("report");
}
