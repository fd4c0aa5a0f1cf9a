using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Leases;

/// <summary>The lock table, as a lease sees it.</summary>
internal interface ILeaseTable
{
    FlowRules Rules { get; }

    /// <summary>Releases the lock. Returns false if the lease no longer holds it.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="keepsMinHold">Whether the lock stays taken for the rest of the lease's MinHold.</param>
    bool EndHold(InMemoryLease lease, bool keepsMinHold);

    /// <summary>Turns the lease into a detached lease.</summary>
    /// <exception cref="LockLostException">The lease no longer holds its lock.</exception>
    Detachment Detach(InMemoryLease lease, TimeSpan? ttl);

    /// <summary>Proclaims a leader's value. Returns false if the lease no longer leads.</summary>
    /// <param name="leader">The leader's lease.</param>
    /// <param name="value">The value.</param>
    /// <param name="whileLeading">Called while no other value can be proclaimed.</param>
    bool Proclaim(InMemoryLease leader, string value, Action whileLeading);

    /// <summary>
    /// Runs an action that depends on leases. The action gets those leases that still hold their locks, and no lock
    /// changes its holder in the meantime.
    /// </summary>
    /// <exception cref="ArgumentException">A lock is not a mutex.</exception>
    void RunWithLeases(IReadOnlyCollection<InMemoryLease> leases, Action<IReadOnlySet<InMemoryLease>> act);
}
