using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Leases;

/// <summary>Tracks the pending releases whose holders don't wait for the reply (<see cref="LeaseOptions.ReleaseInBackground"/>).</summary>
internal sealed class BackgroundReleases(ILogger logger) : PendingCleanups
{
    /// <summary>
    /// The maximum number of background releases. Redis completes this many well within the operation deadline. Beyond the limit, a holder waits
    /// for its release.
    /// </summary>
    public const int MaxPending = 1024;

    /// <summary>
    /// Tracks the release of a lease. Returns whether the holder can continue without waiting, which is true unless too many releases are pending.
    /// </summary>
    public bool Add(RedisLease lease, Task<bool> release)
    {
        var pendingCount = Add(lease.Name, release, lease);
        return pendingCount <= MaxPending;
    }

    protected override void OnCompleted(Task call, RedisLease lease)
    {
        var wasLost = call is Task<bool> { IsCompletedSuccessfully: true, Result: false };
        if (wasLost)
            logger.LostBeforeRelease(lease.Name, lease.LeaseId);
    }
}
