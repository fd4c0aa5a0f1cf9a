using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>What both suites of MinHold use.</summary>
public abstract class MinHoldSteps(ProviderFixture fixture) : ProviderContract(fixture)
{
    /// <summary>Outlasts the test and the TTL.</summary>
    protected static readonly LeaseOptions AnHour = new() { MinHold = TimeSpan.FromHours(1) };

    /// <summary>Is meant to pass.</summary>
    protected static readonly LeaseOptions Briefly = new() { MinHold = TimeSpan.FromMilliseconds(600) };

    protected static TimeSpan Brief => Briefly.MinHold!.Value;

    /// <summary>Tokens follow the clock in microseconds, so they tell how much later a grant was. Redis counts whole milliseconds.</summary>
    protected static void ShouldBeBriefAfter(ILockLease next, FencingToken first) =>
        TimeSpan.FromMicroseconds(next.FencingToken.Value - first.Value).ShouldBeGreaterThan(Brief - TimeSpan.FromMilliseconds(5));

    /// <summary>In two steps, so that a grant that comes too soon has an earlier token on a clock that the test moves.</summary>
    protected async Task PassBriefAsync()
    {
        await Provider.PassAsync(0.9 * Brief);
        await Provider.PassAsync(0.1 * Brief);
    }

    /// <summary>Takes the mutexes "a" and "b" together. The caller has "a" for longer than <see cref="Brief"/> before it gets "b".</summary>
    protected async Task<T> TakeBothLateAsync<T>(LeaseOptions ofFirst, Func<IDistributedLock, ValueTask<T>> take)
    {
        var second = await OutsideOfTheFlow.RunAsync(() => OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithPatience());
        var both = take(Locks.AllOf(Locks.Mutex("a", ofFirst), Locks.Mutex("b"))).AsTask();
        await Provider.PassAsync(2 * Brief);
        await second.DisposeAsync();
        return await both.WithPatience();
    }

    protected async Task ShouldBeTakenAsync(HeldAs kind, LockName name)
    {
        (await Locks.Rival(kind, name).TryAcquireAsync().WithPatience()).ShouldBeNull();
        (await OtherLocks.Rival(kind, name).TryAcquireAsync().WithPatience()).ShouldBeNull();
    }

    /// <summary>With a wait, because a quorum may still be releasing on its last server. It is far shorter than an hour.</summary>
    protected async Task ShouldBeFreeAsync(HeldAs kind, LockName name) =>
        await (await OtherLocks.Rival(kind, name).AcquireAsync(LongWait).WithPatience()).DisposeAsync();
}
