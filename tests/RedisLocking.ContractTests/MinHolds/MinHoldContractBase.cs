using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Provides the helpers that the MinHold contracts share.</summary>
public abstract class MinHoldContractBase(ProviderFixture fixture) : ProviderContract(fixture)
{
    /// <summary>Options with a MinHold that outlasts the test and the TTL.</summary>
    protected static readonly LeaseOptions LongHold = new() { MinHold = TimeSpan.FromHours(1) };

    /// <summary>Options with a MinHold that is intended to elapse during the test.</summary>
    protected static readonly LeaseOptions ShortHold = new() { MinHold = TimeSpan.FromMilliseconds(600) };

    protected static TimeSpan ShortMinHold => ShortHold.MinHold!.Value;

    /// <summary>
    /// Asserts that the next acquisition occurred at least <see cref="ShortMinHold"/> after the first. Fencing tokens follow the clock in
    /// microseconds. The tolerance is needed because Redis measures expiration in whole milliseconds.
    /// </summary>
    protected static void ShouldBeAcquiredAfterMinHold(ILockLease next, FencingToken first) =>
        TimeSpan.FromMicroseconds(next.FencingToken.Value - first.Value).ShouldBeGreaterThan(ShortMinHold - TimeSpan.FromMilliseconds(5));

    /// <summary>Advances time in two steps, so that on a manual clock, a premature acquisition gets an earlier token.</summary>
    protected async Task PassShortMinHoldAsync()
    {
        await Provider.PassAsync(0.9 * ShortMinHold);
        await Provider.PassAsync(0.1 * ShortMinHold);
    }

    /// <summary>Acquires the mutexes "a" and "b" together. The caller holds "a" for longer than <see cref="ShortMinHold"/> before it acquires "b".</summary>
    protected async Task<T> AcquireBothWithDelayAsync<T>(LeaseOptions firstOptions, Func<IDistributedLock, ValueTask<T>> acquire)
    {
        var blockingLease = await SeparateAsyncFlow.RunAsync(() => OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        var acquiring = acquire(Locks.AllOf(Locks.Mutex("a", firstOptions), Locks.Mutex("b"))).AsTask();
        await Provider.PassAsync(2 * ShortMinHold);
        await blockingLease.DisposeAsync();
        return await acquiring.WithTestTimeout();
    }

    protected async Task ShouldBeHeldAsync(HeldAs kind, LockName name)
    {
        (await Locks.ConflictingLock(kind, name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.ConflictingLock(kind, name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    /// <summary>
    /// Asserts that the lock is free. A quorum might still be releasing it on its last server, so this method waits, but for less than the MinHold
    /// of <see cref="LongHold"/>.
    /// </summary>
    protected async Task ShouldBeFreeAsync(HeldAs kind, LockName name) =>
        await (await OtherLocks.ConflictingLock(kind, name).AcquireAsync(LongWait).WithTestTimeout()).DisposeAsync();
}
