using RedisLocking.Core.Locks;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Tracks the leases that are guarded in a transaction, which means that their fencing tokens were checked and accepted in it. A rollback to a savepoint
/// undoes the checks that ran after that savepoint.
/// </summary>
internal sealed class GuardedLeases
{
    private readonly List<ILockLease> _leases = [];
    private readonly HashSet<ILockLease> _released = [];
    private readonly Dictionary<string, int> _leaseCountsBySavepoint = new(StringComparer.OrdinalIgnoreCase);

    public bool IsEmpty => _leases.Count == 0;

    public ILockLease? First => _leases.FirstOrDefault();

    /// <summary>Returns whether all locks of the lease are guarded, so that their next holder waits for the transaction.</summary>
    public bool Includes(ILockLease lease)
    {
        var guardedLocks = _leases.SelectMany(guarded => guarded.Flatten());
        return lease.Flatten().All(guardedLocks.Contains);
    }

    public void Add(ILockLease lease)
    {
        _leases.Add(lease);
        _released.Remove(lease);
    }

    public void OnSavepointCreated(string name) => _leaseCountsBySavepoint[name] = _leases.Count;

    /// <summary>Marks the leases that were guarded after the savepoint as released. Their handler has completed, so no code relies on them anymore.</summary>
    public void MarkReleased(string savepoint) => _released.UnionWith(_leases[CountLeasesBefore(savepoint)..]);

    /// <summary>Removes the leases that were guarded after a savepoint, and returns those that are still in use.</summary>
    public List<ILockLease> RemoveAfter(string savepoint)
    {
        var remainingCount = CountLeasesBefore(savepoint);
        var undone = _leases[remainingCount..];
        _leases.RemoveRange(remainingCount, undone.Count);
        return undone.FindAll(lease => !_released.Contains(lease));
    }

    // Returns the number of leases that were guarded before the savepoint. An unknown savepoint was created before the first guard, so its count is zero.
    private int CountLeasesBefore(string savepoint) => Math.Min(_leaseCountsBySavepoint.GetValueOrDefault(savepoint), _leases.Count);
}
