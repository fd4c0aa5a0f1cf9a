namespace RedisLocking.Availability;

/// <summary>
/// Decides whether a <see cref="Core.Locks.RequestAcquisition">request</see> keeps waiting for a reply that has missed its deadline. It does while
/// this process is <em>overloaded</em>, which means that the reply might only be waiting for a thread.
/// </summary>
/// <param name="wasPoolStarved">Returns whether the thread pool was starved in the specified period, which ends now.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
/// <param name="maxWait">How long a request keeps waiting after the first missed deadline.</param>
internal sealed class OverloadPolicy(Func<TimeSpan, bool> wasPoolStarved, TimeSpan operationDeadline, TimeSpan maxWait)
{
    /// <summary>Returns whether a request keeps waiting.</summary>
    /// <param name="waited">The time since the first missed deadline.</param>
    public bool KeepsWaiting(TimeSpan waited) => waited < maxWait && wasPoolStarved(operationDeadline);
}
