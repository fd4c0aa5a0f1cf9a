using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Provides the helpers that the MinHold contracts share.</summary>
public abstract class MinHoldSteps(ProviderFixture fixture) : ProviderContract(fixture)
{
    /// <summary>Options with a MinHold that outlasts the test and the TTL.</summary>
    protected static readonly LeaseOptions AnHour = new() { MinHold = TimeSpan.FromHours(1) };

    /// <summary>Options with a MinHold that is intended to elapse during the test.</summary>
    protected static readonly LeaseOptions Briefly = new() { MinHold = TimeSpan.FromMilliseconds(600) };

    protected static TimeSpan Brief => Briefly.MinHold!.Value;

    /// <summary>
    /// Asserts that the next acquisition occurred at least <see cref="Brief"/> later. Tokens follow the clock in microseconds, and Redis counts whole
    /// milliseconds.
    /// </summary>
    protected static void ShouldBeBriefAfter(ILockLease next, FencingToken first) =>
        TimeSpan.FromMicroseconds(next.FencingToken.Value - first.Value).ShouldBeGreaterThan(Brief - TimeSpan.FromMilliseconds(5));

    /// <summary>Advances time in two steps, so that on a manual clock, a premature acquisition gets an earlier token.</summary>
    protected async Task PassBriefAsync()
    {
        await Provider.PassAsync(0.9 * Brief);
        await Provider.PassAsync(0.1 * Brief);
    }

    /// <summary>Acquires the mutexes "a" and "b" together. The caller holds "a" for longer than <see cref="Brief"/> before it acquires "b".</summary>
    protected async Task<T> AcquireBothLateAsync<T>(LeaseOptions firstOptions, Func<IDistributedLock, ValueTask<T>> acquire)
    {
        var second = await SeparateAsyncFlow.RunAsync(() => OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        var both = acquire(Locks.AllOf(Locks.Mutex("a", firstOptions), Locks.Mutex("b"))).AsTask();
        await Provider.PassAsync(2 * Brief);
        await second.DisposeAsync();
        return await both.WithTestTimeout();
    }

    protected async Task ShouldBeHeldAsync(HeldAs kind, LockName name)
    {
        (await Locks.ConflictingLock(kind, name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.ConflictingLock(kind, name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    /// <summary>Asserts that the lock is free. It waits, for far less than an hour, because a quorum might still be releasing on its last server.</summary>
    protected async Task ShouldBeFreeAsync(HeldAs kind, LockName name) =>
        await (await OtherLocks.ConflictingLock(kind, name).AcquireAsync(LongWait).WithTestTimeout()).DisposeAsync();
}
