using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>
/// Represents lock entries that are lost at the same time. All holders are notified first, because logging, recording metrics and serving the next
/// waiters take much longer than canceling a token.
/// </summary>
internal sealed class LostEntries
{
    private readonly List<LockEntry> _entries;
    private readonly List<RedisLease> _leases;

    private LostEntries(List<LockEntry> entries, List<RedisLease> leases)
    {
        _entries = entries;
        _leases = leases;
    }

    /// <summary>Marks the entries as lost and cancels the <c>Lost</c> tokens of their leases. Call <see cref="Report"/> afterward.</summary>
    /// <param name="entries">The entries. Entries that were already released or lost are skipped.</param>
    /// <param name="cause">The reason for the loss, or null if the entries expired or their session is over.</param>
    public static LostEntries Signal(IEnumerable<LockEntry> entries, LossCause? cause)
    {
        var ended = entries.Where(entry => entry.TryMarkLost(cause)).ToList();
        var leases = ended.Select(entry => entry.Lease).OfType<RedisLease>();
        return new LostEntries(ended, LockLease.SignalAll(leases, lost: true));
    }

    public void Report()
    {
        foreach (var lease in _leases)
            lease.ReportEnd();
        foreach (var entry in _entries)
            entry.ReportLoss();
    }
}
