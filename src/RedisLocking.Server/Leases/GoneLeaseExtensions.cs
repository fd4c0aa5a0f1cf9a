using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Leases;

/// <summary>Creates the response for a lease that is no longer valid.</summary>
internal static class GoneLeaseExtensions
{
    /// <summary>Reports the lease so that its loss is counted, and returns 410 Gone.</summary>
    public static IResult ReportAndReturnGone(this LockEvents events, IDetachedLease lease)
    {
        events.ReportGone(lease);
        return ServiceProblems.LeaseGone();
    }
}
