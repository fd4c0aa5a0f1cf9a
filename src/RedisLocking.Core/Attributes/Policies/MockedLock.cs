namespace RedisLocking.Core.Attributes.Policies;

/// <summary>
/// Asks a test double that has only one of <c>TryAcquireAsync</c> and <c>AcquireAsync</c> set up. Its other method returns null or throws,
/// and a test should not need to know which of the two a policy calls.
/// </summary>
internal static class MockedLock
{
    /// <summary>Whether a mocking library generated the lock. Only then can a null from <c>TryAcquireAsync</c> mean "not set up".</summary>
    public static bool IsGenerated(IDistributedLock wanted) => wanted.GetType().Assembly.IsDynamic;

    /// <summary>Whether a method threw because it is not written, or because a strict mock of Moq or FakeItEasy did not expect the call.</summary>
    public static bool IsNotSetUp(Exception failure) =>
        failure is NotImplementedException or NotSupportedException || failure.GetType().Name is "MockException" or "ExpectationException";

    /// <summary>Returns the lease of <c>AcquireAsync</c>, or null if that method does not grant either.</summary>
    public static async ValueTask<ILockLease?> FindGrantAsync(IDistributedLock wanted, CancellationToken cancellationToken)
    {
        try
        {
            // Some libraries invent an empty lease for a method that is not set up. It must not overrule a refusal.
            return await wanted.AcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false) is { Name: not null } lease ? lease : null;
        }
        catch (Exception failure) when (IsNotSetUp(failure))
        {
            return null;
        }
    }
}
