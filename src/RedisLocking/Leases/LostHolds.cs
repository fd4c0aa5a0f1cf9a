using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>
/// Represents lock entries that are lost at the same time. All holders are notified first, because logging, recording metrics and serving the next
/// waiters take much longer than canceling a token.
/// </summary>
internal sealed class LostHolds
{
    private readonly List<Hold> _holds;
    private readonly List<RedisLease> _leases;

    private LostHolds(List<Hold> holds, List<RedisLease> leases)
    {
        _holds = holds;
        _leases = leases;
    }

    /// <summary>Marks the entries as lost and cancels the <c>Lost</c> tokens of their leases. Call <see cref="Report"/> afterward.</summary>
    /// <param name="holds">The entries. Entries that were already released or lost are skipped.</param>
    /// <param name="cause">The reason for the loss, or null if the entries expired or their session is over.</param>
    public static LostHolds Signal(IEnumerable<Hold> holds, LossCause? cause)
    {
        var ended = holds.Where(hold => hold.TryMarkLost(cause)).ToList();
        var leases = ended.Select(hold => hold.Lease).OfType<RedisLease>();
        return new LostHolds(ended, LockLease.SignalAll(leases, lost: true));
    }

    public void Report()
    {
        foreach (var lease in _leases)
            lease.ReportEnd();
        foreach (var hold in _holds)
            hold.ReportLoss();
    }
}
