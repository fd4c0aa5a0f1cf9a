namespace RedisLocking.Leases;

/// <summary>
/// Represents a holder of a lock: a lease in this process, a detached lease, or the remaining minimum hold time of a released lease.
/// </summary>
internal interface IHolder
{
    LockName Name { get; }

    string LeaseId { get; }

    LockMode Mode { get; }

    /// <summary>Gets the remaining TTL, as a store would return it.</summary>
    TimeSpan ExpiresIn { get; }

    /// <summary>
    /// Gets the node in the lock's list of holders. The node belongs to no list after the holder is removed. The table's gate guards it.
    /// </summary>
    LinkedListNode<IHolder> Node { get; }

    /// <summary>Notifies the holder that the table has revoked its lease. The caller must not hold the gate.</summary>
    /// <param name="reason">The reason, as a clause that completes an error message.</param>
    void Revoke(string reason);
}
