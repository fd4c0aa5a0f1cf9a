using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>
/// Indexes the held leases by ID and by lock name, and reports the number of detached leases in <c>redislocking.leases.held</c>. Applications report their
/// other leases. A detached lease belongs to a handle instead of a process. This type isn't thread-safe.
/// </summary>
internal sealed class KnownLeaseIndex(LockMetrics metrics)
{
    private readonly Dictionary<string, KnownLease> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<KnownLease>> _byName = new(StringComparer.Ordinal);

    // For each lock type, the amount that AdjustMetric last added to the metric for leases that aren't in this index.
    private Dictionary<string, int> _adjustmentsByKind = [with(StringComparer.Ordinal)];

    public int Count => _byId.Count;

    public IEnumerable<KnownLease> All => _byId.Values;

    public KnownLease? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns a copy of the leases of one lock.</summary>
    public KnownLease[] GetByName(string name) => _byName.TryGetValue(name, out var leases) ? [.. leases] : [];

    public void Add(KnownLease lease)
    {
        _byId.Add(lease.Id, lease);
        if (!_byName.TryGetValue(lease.Name, out var leases))
        {
            leases = [];
            _byName.Add(lease.Name, leases);
        }

        leases.Add(lease);
        ChangeHeldCount(lease, 1);
    }

    public void Remove(string id)
    {
        if (!_byId.Remove(id, out var lease))
            return;
        var leases = _byName[lease.Name];
        leases.Remove(lease);
        if (leases.Count == 0)
            _byName.Remove(lease.Name);
        ChangeHeldCount(lease, -1);
    }

    public void Clear()
    {
        foreach (var lease in _byId.Values)
            ChangeHeldCount(lease, -1);
        _byId.Clear();
        _byName.Clear();
    }

    /// <summary>Adjusts the metric for locks whose holders a poll has counted but not fully listed. It replaces the previous adjustment.</summary>
    public void AdjustMetric(IEnumerable<LockInfo> locks)
    {
        var adjustments = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var info in locks)
        {
            // If at least one listed holder has a detached lease, assume that the unlisted holders have the same kind of lease.
            if (info.Holders.FirstOrDefault(holder => LeaseKind.IsDetached(holder.LeaseId)) is not { } detached)
                continue;
            var kind = LeaseKind.GetTagValue(detached.LeaseId);
            var nonDetachedCount = info.Holders.Count(holder => !LeaseKind.IsDetached(holder.LeaseId));
            var indexedCount = GetByName(info.Name.Value).Count(lease => LeaseKind.IsDetached(lease.Id));
            var unindexedCount = info.HolderCount - nonDetachedCount - indexedCount;
            adjustments[kind] = adjustments.GetValueOrDefault(kind) + unindexedCount;
        }

        foreach (var kind in adjustments.Keys.Union(_adjustmentsByKind.Keys, StringComparer.Ordinal))
            metrics.ChangeHeldCount(kind, adjustments.GetValueOrDefault(kind) - _adjustmentsByKind.GetValueOrDefault(kind));
        _adjustmentsByKind = adjustments;
    }

    private void ChangeHeldCount(KnownLease lease, int change)
    {
        if (LeaseKind.IsDetached(lease.Id))
            metrics.ChangeHeldCount(LeaseKind.GetTagValue(lease.Id), change);
    }
}
