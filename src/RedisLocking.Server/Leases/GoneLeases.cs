using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Leases;

/// <summary>Answers a client whose lease has ended.</summary>
internal static class GoneLeases
{
    /// <summary>Reports the lease, so that its loss is counted, and returns the 410.</summary>
    public static IResult Gone(this LockEvents events, IDetachedLease lease)
    {
        events.ReportMissed(lease);
        return ServiceProblems.LeaseGone();
    }
}
