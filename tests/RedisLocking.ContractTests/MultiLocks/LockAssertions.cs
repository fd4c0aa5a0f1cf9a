using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

/// <summary>Checks whether locks are held, from the perspective of another application instance.</summary>
internal static class LockAssertions
{
    // Shorter than the TTL, so that a lease that was never released fails the assertion instead of expiring during the wait.
    private static readonly TimeSpan Wait = LeaseOptions.DefaultTtl / 3;

    /// <summary>Asserts that the locks are free or about to be. A lock that is granted to a canceled request is released when the reply arrives.</summary>
    public static async Task ShouldBeFreeAsync(this TestedProvider provider, IEnumerable<string> names)
    {
        foreach (var name in names)
            await (await provider.OtherLocks.Mutex(name).AcquireAsync(Wait).WithTestTimeout()).DisposeAsync();
    }

    public static Task WaitUntilHeldAsync(this TestedProvider provider, LockName name) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var lease = await provider.OtherLocks.Mutex(name).TryAcquireAsync();
            return lease is null;
        },
        $"'{name}' was acquired");
}
