namespace RedisLocking;

/// <summary>
/// A named lock of any kind: mutex, reader-writer lock, semaphore, or several locks together. All kinds are acquired in
/// the same way. The object is cheap to create and safe to share. It holds nothing itself: the <see cref="ILockLease"/>
/// does.
/// </summary>
public interface IDistributedLock
{
    /// <summary>The lock's name.</summary>
    LockName Name { get; }

    /// <summary>
    /// Takes the lock if it becomes free within <paramref name="wait"/>. Returns the lease, which you must dispose. Returns null if another caller
    /// holds the lock for that long, or if the wait is ended to break a deadlock.
    /// </summary>
    /// <param name="wait">
    /// 0 tries once. <see cref="Timeout.InfiniteTimeSpan"/> waits until the lock is free. Waiters take turns, but by default those in the holder's
    /// process can go first for a moment. On a quorum, processes have no order.
    /// </param>
    /// <param name="cancellationToken">Stops waiting. If the lock is granted at the same moment, it is released again.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer or refused the call, or the name is held as another kind of lock.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. After <c>AcquireAsync</c>, a second call waits for the first
    /// lease instead, unless <see cref="DeadlockOptions.Recursion"/> refuses it.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits up to <paramref name="wait"/> for the lock, and throws if it stays taken. Returns the lease, which is renewed until you dispose it.
    /// </summary>
    /// <param name="wait">How long to wait for the lock. 0 tries once. <see cref="Timeout.InfiniteTimeSpan"/> waits until the lock is free.</param>
    /// <param name="cancellationToken">Stops waiting. It has no effect on a lease that was already returned.</param>
    /// <exception cref="LockConflictException">
    /// Another caller held the lock for all of <paramref name="wait"/>. If a deadlock was found to be the cause, it is a
    /// <see cref="LockDeadlockException"/>.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer or refused the call, or the name is held as another kind of lock.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. After <c>AcquireAsync</c>, a second call waits for the first
    /// lease instead, unless <see cref="DeadlockOptions.Recursion"/> refuses it.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>
    /// Takes the lock as a detached lease, which belongs to its handle and not to this process. The result is the same as
    /// <see cref="TryAcquireAsync"/> followed by <see cref="ILockLease.DetachAsync"/>, but a free mutex in Redis costs
    /// one round trip instead of two. Returns null if another caller holds the lock for all of <paramref name="wait"/>.
    /// </summary>
    /// <param name="wait">How long to wait for the lock. 0 tries once. <see cref="Timeout.InfiniteTimeSpan"/> waits until the lock is free.</param>
    /// <param name="cancellationToken">Stops waiting. It has no effect on a lease that was already returned.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative and not infinite.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer or refused the call, or the name is held as another kind of lock.</exception>
    /// <exception cref="LockLostException">The lease ended before it was detached.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <exception cref="LockHeldByFlowException">
    /// The caller already runs under this lock, in <c>RunAsync</c> or <c>[Locked]</c>. After <c>AcquireAsync</c>, a second call waits for the first
    /// lease instead, unless <see cref="DeadlockOptions.Recursion"/> refuses it.
    /// </exception>
    /// <exception cref="NotSupportedException">Leases of this lock cannot be detached, because it belongs to a session or a quorum.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    async ValueTask<LeaseHandle?> TryAcquireDetachedAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        if (await TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false) is not { } lease)
            return null;
        await using (lease.ConfigureAwait(false))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return await lease.DetachAsync(cancellationToken: CancellationToken.None).ConfigureAwait(false);
        }
    }
}
