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
        var lostEntries = new List<LockEntry>();
        foreach (var entry in entries)
        {
            if (entry.TryMarkLost(cause))
                lostEntries.Add(entry);
        }

        var leases = lostEntries.Select(entry => entry.Lease).OfType<RedisLease>();
        var signaledLeases = LockLease.InvalidateAll(leases, lost: true);
        return new LostEntries(lostEntries, signaledLeases);
    }

    /// <summary>Logs and measures the losses, and notifies the owners of the entries.</summary>
    public void Report()
    {
        foreach (var lease in _leases)
            lease.ReportInvalidation();
        foreach (var entry in _entries)
            entry.ReportLoss();
    }
}
