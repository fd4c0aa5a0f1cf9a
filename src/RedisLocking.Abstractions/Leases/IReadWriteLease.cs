namespace RedisLocking;

/// <summary>
/// Represents a lease of <see cref="ILockProvider.ReadLock"/> or <see cref="ILockProvider.WriteLock"/>. A read lease can be upgraded and a
/// write lease can be downgraded without another caller acquiring the lock in between. Each upgrade or downgrade returns a new lease, and
/// the previous lease then behaves as if it was released.
/// </summary>
public interface IReadWriteLease : ILockLease
{
    /// <summary>Gets the mode of the lease, which is <see cref="LockMode.Read"/> or <see cref="LockMode.Write"/>.</summary>
    LockMode Mode { get; }

    /// <summary>
    /// Upgrades a read lease to a write lease as soon as all other readers have released the lock, ahead of any waiting writer. No new
    /// reader can acquire the lock while this call waits. If other readers remain after <paramref name="wait"/>, the method returns null
    /// and this lease remains valid.
    /// </summary>
    /// <param name="wait">
    /// The maximum time to wait. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely. Two readers that
    /// both try to upgrade would deadlock, so the second call returns null immediately, regardless of this value. That caller must release
    /// its lease and read its data again.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait. This lease remains valid.</param>
    /// <returns>The write lease, which has a new ID and a greater fencing token, or null if the lease wasn't upgraded.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative.</exception>
    /// <exception cref="InvalidOperationException">This is a write lease.</exception>
    /// <exception cref="LockLostException">This lease is no longer valid.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond. This lease remains valid until the store responds or the TTL expires.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    ValueTask<ILockLease?> TryUpgradeAsync(TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>Downgrades a write lease to a read lease without waiting. Readers at the front of the queue also acquire the lock.</summary>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before the request is sent. It doesn't cancel a request that was already sent.
    /// </param>
    /// <returns>The read lease, which has a new ID and a greater fencing token.</returns>
    /// <exception cref="InvalidOperationException">This is a read lease.</exception>
    /// <exception cref="LockLostException">This lease is no longer valid.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond. If the request might have reached the store, this lease is lost, because other readers might now hold the
    /// lock. Otherwise, this lease remains valid.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    ValueTask<ILockLease> DowngradeAsync(CancellationToken cancellationToken = default);
}
