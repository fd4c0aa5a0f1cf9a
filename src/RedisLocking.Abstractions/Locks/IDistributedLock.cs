namespace RedisLocking;

/// <summary>
/// Represents a named lock of any type: a mutex, a reader-writer lock, a semaphore, or a combination of locks. All types are acquired in the same way. This
/// object is inexpensive to create and safe to share. It doesn't hold the lock; the <see cref="ILockLease"/> that it returns does. To share the lease of an
/// enclosing <c>RunAsync</c> or <c>[Locked]</c> call instead of acquiring the lock again, see <see cref="LeaseOptions.ShareHeld"/>.
/// </summary>
public interface IDistributedLock
{
    /// <summary>Gets the lock's name.</summary>
    LockName Name { get; }

    /// <summary>
    /// Acquires the lock if it becomes available within <paramref name="wait"/>, and returns the lease, which you must dispose. Returns
    /// null if the wait times out or is aborted to break a deadlock.
    /// </summary>
    /// <param name="wait">
    /// The maximum time to wait. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely. Waiters are
    /// served in order, but by default, waiters in the holder's process can briefly take precedence. If the locks are stored on a quorum of
    /// independent Redis servers, waiters in different processes are served in no particular order.
    /// </param>
    /// <param name="cancellationToken">
    /// A cancellation token that cancels the wait. If the lock is acquired at the same moment, it's released again.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">
    /// Redis did not respond or rejected the command, or the name is held as a different lock type.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. If the caller acquired the lock with <c>AcquireAsync</c>, this call
    /// waits for that lease to be released instead, unless <see cref="DeadlockOptions.Recursion"/> rejects the call. For a semaphore, the call requests
    /// another permit instead.
    /// </exception>
    /// <exception cref="LockOrderException">The call violates the lock order, and <see cref="DeadlockOptions.OutOfOrder"/> rejects it.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits up to <paramref name="wait"/> for the lock, and throws if the wait times out. Returns the lease, which is renewed until you
    /// dispose it.
    /// </summary>
    /// <param name="wait">
    /// The maximum time to wait for the lock. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait. It has no effect on a lease that was already returned.</param>
    /// <exception cref="LockConflictException">
    /// Another caller held the lock until <paramref name="wait"/> elapsed. If a deadlock was detected as the cause, the exception is a
    /// <see cref="LockDeadlockException"/>.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">
    /// Redis did not respond or rejected the command, or the name is held as a different lock type.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. If the caller acquired the lock with <c>AcquireAsync</c>, this call
    /// waits for that lease to be released instead, unless <see cref="DeadlockOptions.Recursion"/> rejects the call. For a semaphore, the call requests
    /// another permit instead.
    /// </exception>
    /// <exception cref="LockOrderException">The call violates the lock order, and <see cref="DeadlockOptions.OutOfOrder"/> rejects it.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>
    /// Acquires the lock as a detached lease, which belongs to its handle instead of this process. This is equivalent to
    /// <see cref="TryAcquireAsync"/> followed by <see cref="ILockLease.DetachAsync"/>, but an available mutex in Redis requires one round
    /// trip instead of two. Returns null if another caller holds the lock until <paramref name="wait"/> elapses.
    /// </summary>
    /// <param name="wait">
    /// The maximum time to wait for the lock. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait. It has no effect on a lease that was already returned.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">
    /// Redis did not respond or rejected the command, or the name is held as a different lock type.
    /// </exception>
    /// <exception cref="LockLostException">The lease was lost before it could be detached.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. If the caller acquired the lock with <c>AcquireAsync</c>, this call
    /// waits for that lease to be released instead, unless <see cref="DeadlockOptions.Recursion"/> rejects the call. For a semaphore, the call requests
    /// another permit instead.
    /// </exception>
    /// <exception cref="LockOrderException">The call violates the lock order, and <see cref="DeadlockOptions.OutOfOrder"/> rejects it.</exception>
    /// <exception cref="NotSupportedException">Leases of this lock cannot be detached, because it belongs to a session or a quorum.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    async ValueTask<LeaseHandle?> TryAcquireDetachedAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        var lease = await TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        if (lease is null)
            return null;

        await using (lease.ConfigureAwait(false))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return await lease.DetachAsync(cancellationToken: CancellationToken.None).ConfigureAwait(false);
        }
    }
}
