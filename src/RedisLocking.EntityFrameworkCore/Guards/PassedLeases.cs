using RedisLocking.Transactions;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>The leases that have passed the fence in a transaction. A rollback to a savepoint undoes the guards that followed it.</summary>
internal sealed class PassedLeases
{
    private readonly List<ILockLease> _leases = [];
    private readonly Dictionary<string, int> _savepoints = new(StringComparer.OrdinalIgnoreCase);

    public bool IsEmpty => _leases.Count == 0;

    public ILockLease? First => _leases.FirstOrDefault();

    /// <summary>Whether all locks of the lease have passed, so that their next holder waits for the transaction.</summary>
    public bool Includes(ILockLease lease) => !lease.Singles().Except(_leases.SelectMany(passed => passed.Singles())).Any();

    public void Add(ILockLease lease) => _leases.Add(lease);

    public void NoteSavepoint(string name) => _savepoints[name] = _leases.Count;

    /// <summary>Removes and returns the leases that passed after a savepoint. One that is not known is older than all of them.</summary>
    public List<ILockLease> TakeAfter(string savepoint)
    {
        var kept = Math.Min(_savepoints.GetValueOrDefault(savepoint), _leases.Count);
        var undone = _leases[kept..];
        _leases.RemoveRange(kept, undone.Count);
        return undone;
    }
}
