namespace RedisLocking;

/// <summary>
/// Represents a lease that belongs to a handle instead of a process, and remains valid until its TTL expires. Any process that has the
/// handle can get this object from <see cref="ILockProvider.Attach"/> to renew or release the lease. Nothing is cached, so every call
/// queries the store.
/// </summary>
/// <remarks>Multiple processes can attach to the same lease. If one of them releases it, it's released for all of them.</remarks>
public interface IDetachedLease
{
    /// <summary>
    /// Gets the name of the lock. The name comes from the handle, so verify that the sender of the handle is authorized to use this lock.
    /// </summary>
    LockName Name { get; }

    /// <summary>
    /// Gets the ID of the lease, as it appears in <see cref="LockHolder.LeaseId"/> and in logs. For multiple locks, this is the ID of the
    /// first lease. The ID isn't a secret, because it can't be used to attach to the lease.
    /// </summary>
    string LeaseId { get; }

    /// <summary>Gets the owner label of the lease, or null if there is none.</summary>
    string? Owner { get; }

    /// <summary>
    /// Gets the time for which the lease remains valid after each renewal, as specified when it was detached. For multiple locks, this is
    /// the shortest TTL.
    /// </summary>
    TimeSpan Ttl { get; }

    /// <summary>
    /// Gets the fencing token of the lease. The token comes from the handle, so rely on it only after a method of this object has confirmed
    /// that the lease exists.
    /// </summary>
    FencingToken FencingToken { get; }

    /// <summary>Gets the individual leases if this lease represents multiple locks, or an empty list if it represents one lock.</summary>
    IReadOnlyList<IDetachedLease> Parts => [];

    /// <summary>Checks whether the lease still exists, without changing it.</summary>
    /// <returns>
    /// The time until the lease expires if it isn't renewed, or null if the lease no longer exists. For multiple locks, this is the
    /// shortest time.
    /// </returns>
    /// <exception cref="LockUnavailableException">The store did not respond, so the outcome is unknown.</exception>
    ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default);

    /// <summary>Renews the lease for its full TTL.</summary>
    /// <returns>
    /// <see langword="true"/> if the lease was renewed; <see langword="false"/> if it no longer exists. For multiple locks,
    /// <see langword="false"/> means that at least one lease no longer exists, and the others might have been renewed.
    /// </returns>
    /// <exception cref="LockUnavailableException">The store did not respond, so the outcome is unknown.</exception>
    ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default);

    /// <summary>Releases the lock.</summary>
    /// <returns>
    /// <see langword="true"/> if the lease still existed; otherwise, <see langword="false"/>. Another holder's lock is never affected.
    /// </returns>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond, so the outcome is unknown. The lock is released no later than when the lease's TTL expires.
    /// </exception>
    ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Renews the lease and continues to renew it in this process. The result is a regular lease that supports
    /// <see cref="ILockLease.Lost"/>. Disposing it releases the lock. Calling <see cref="ILockLease.DetachAsync"/> on it returns the lease
    /// to its existing handle.
    /// </summary>
    /// <returns>A lease with the same ID and fencing token as the detached lease.</returns>
    /// <exception cref="LockLostException">The detached lease expired, was released, or was revoked by an administrator.</exception>
    /// <exception cref="LockUnavailableException">The store did not respond, so the outcome is unknown.</exception>
    ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default);
}
