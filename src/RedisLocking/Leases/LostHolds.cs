using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>
/// Holds that are lost at the same time. All holders are told first, because the rest takes much longer than cancelling a token:
/// logs, metrics, and the next waiters.
/// </summary>
internal sealed class LostHolds
{
    private readonly List<Hold> _holds;
    private readonly List<RedisLease> _leases;

    private LostHolds(List<Hold> holds, List<RedisLease> leases) => (_holds, _leases) = (holds, leases);

    /// <summary>Ends the holds, and cancels the tokens of their leases. Call <see cref="Report"/> afterwards.</summary>
    /// <param name="holds">The holds. Those that have ended before are left out.</param>
    /// <param name="cause">Why they are lost. Null if their time or their session is over.</param>
    public static LostHolds Signal(IEnumerable<Hold> holds, LossCause? cause)
    {
        var ended = holds.Where(hold => hold.TryMarkLost(cause)).ToList();
        return new LostHolds(ended, LockLease.SignalAll(ended.Select(hold => hold.Lease).OfType<RedisLease>(), lost: true));
    }

    public void Report()
    {
        foreach (var lease in _leases)
            lease.ReportEnd();
        foreach (var hold in _holds)
            hold.ReportLoss();
    }
}
