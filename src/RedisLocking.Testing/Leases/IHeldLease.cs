namespace RedisLocking.Testing.Leases;

/// <summary>Represents a lock that the code under test holds, through a lease or a handle.</summary>
internal interface IHeldLease
{
    LockName Name { get; }

    string LeaseId { get; }

    FencingToken FencingToken { get; }

    /// <summary>Marks the lease as lost and releases the lock. Returns false if the lease was no longer held.</summary>
    /// <param name="reason">The reason, as a clause that completes an error message.</param>
    bool Revoke(string reason);
}
