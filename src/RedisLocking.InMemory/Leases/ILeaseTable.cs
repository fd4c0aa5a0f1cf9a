using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Leases;

/// <summary>Defines the operations of the lock table that a lease uses.</summary>
internal interface ILeaseTable
{
    FlowRules Rules { get; }

    /// <summary>Releases the lock. Returns false if the lease no longer holds it.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="keepsMinHold">Whether the lock remains held for the rest of the lease's minimum hold time.</param>
    bool ReleaseLock(InMemoryLease lease, bool keepsMinHold);

    /// <summary>Turns the lease into a detached lease.</summary>
    /// <exception cref="LockLostException">The lease no longer holds its lock.</exception>
    Detachment Detach(InMemoryLease lease, TimeSpan? ttl);

    /// <summary>Publishes the value of an election's leader. Returns false if the lease is no longer the leader.</summary>
    /// <param name="leader">The leader's lease.</param>
    /// <param name="value">The value to publish.</param>
    /// <param name="whileLeading">A callback that runs after the value is published, and before any other value can be published.</param>
    bool Proclaim(InMemoryLease leader, string value, Action whileLeading);

    /// <summary>
    /// Runs an action, and passes it the subset of the leases that still hold their locks. No lock changes its holder while the action runs.
    /// </summary>
    void RunWithLeases(IReadOnlyCollection<InMemoryLease> leases, Action<IReadOnlySet<InMemoryLease>> action);
}
