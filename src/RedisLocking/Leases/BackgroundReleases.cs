using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Leases;

/// <summary>The releases that were sent and whose holders do not wait for the answer (<see cref="LeaseOptions.ReleaseInBackground"/>).</summary>
internal sealed class BackgroundReleases(ILogger logger) : OpenCalls
{
    /// <summary>Further holders wait for their releases. So many complete well within the timeout of a call.</summary>
    public const int MostOpen = 1024;

    /// <summary>Follows the release of a lease. Returns whether its holder may go on, which is so unless too many are open.</summary>
    public bool Add(RedisLease lease, Task<bool> answer) => Add(lease.Name, answer, lease) <= MostOpen;

    protected override void OnEnded(Task call, RedisLease lease)
    {
        if (call is Task<bool> { IsCompletedSuccessfully: true, Result: false })
            logger.LostBeforeRelease(lease.Name, lease.LeaseId);
    }
}
