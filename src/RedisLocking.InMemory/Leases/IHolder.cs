namespace RedisLocking.Leases;

/// <summary>A holder of a lock: a lease of this process, a detached lease, or the rest of a released one.</summary>
internal interface IHolder
{
    LockName Name { get; }

    string LeaseId { get; }

    LockMode Mode { get; }

    /// <summary>The remaining TTL, as a store would return it.</summary>
    TimeSpan ExpiresIn { get; }

    /// <summary>The node in the lock's list of holders. It has no list after the hold has ended. Guarded by the table's gate.</summary>
    LinkedListNode<IHolder> Place { get; }

    /// <summary>Signals the holder that the table has taken its lock away. Call outside the gate.</summary>
    /// <param name="why">The reason, as the end of a sentence.</param>
    void Revoke(string why);
}
