namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// Supports test doubles that configure only one of <c>TryAcquireAsync</c> and <c>AcquireAsync</c>. The other method returns null or throws, and a
/// test shouldn't need to know which method a policy calls.
/// </summary>
internal static class MockedLock
{
    /// <summary>Determines whether a mocking library generated the lock. Only then can null from <c>TryAcquireAsync</c> mean "not configured".</summary>
    public static bool IsGenerated(IDistributedLock target) => target.GetType().Assembly.IsDynamic;

    /// <summary>Determines whether a method threw because it isn't implemented, or because a strict Moq or FakeItEasy mock didn't expect the call.</summary>
    public static bool IsNotSetUp(Exception failure) =>
        failure is NotImplementedException or NotSupportedException || failure.GetType().Name is "MockException" or "ExpectationException";

    /// <summary>Returns the lease from <c>AcquireAsync</c>, or null if that method isn't configured to return one either.</summary>
    public static async ValueTask<ILockLease?> TryFallBackToAcquireAsync(IDistributedLock target, CancellationToken cancellationToken)
    {
        try
        {
            var lease = await target.AcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);

            // Some libraries return a dummy lease from a method that isn't configured. It must not override a configured conflict.
            return lease is { Name: not null } ? lease : null;
        }
        catch (Exception failure) when (IsNotSetUp(failure))
        {
            return null;
        }
    }
}
