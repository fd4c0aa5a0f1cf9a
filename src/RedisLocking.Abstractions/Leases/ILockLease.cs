namespace RedisLocking;

/// <summary>
/// Represents a lock that the caller holds. The lease is renewed until you release or dispose it. Disposing never throws: if the store
/// doesn't respond, the failure is logged and the lock expires after its TTL. A lease isn't tied to a thread or task, so you can pass it to
/// other code. It isn't reentrant.
/// </summary>
/// <remarks>
/// A lease can be lost while its holder is still working, for example if the store is unreachable for the entire TTL, the lock is deleted,
/// or the process is paused. <see cref="Lost"/> is canceled as soon as this process can detect the loss. A paused process can't detect it,
/// so send <see cref="FencingToken"/> with each write to let the resource reject outdated writes.
/// </remarks>
public interface ILockLease : IAsyncDisposable
{
    /// <summary>Gets the name of the lock.</summary>
    LockName Name { get; }

    /// <summary>
    /// Gets the unique ID of this acquisition, in the format <c>v1/machine/pid/random/sequence</c>. If the lease has an owner label, the label precedes the
    /// random part. The sequence can have a suffix, such as a letter for the lock type. If the lease belongs to a session, the ID ends with <c>@</c> and
    /// the session ID. If the lock was passed between callers in this process without a call to the store, the ID also contains a dot followed by the
    /// number of such handoffs. The store retains the ID while the lease is valid.
    /// </summary>
    string LeaseId { get; }

    /// <summary>
    /// Gets a number that increases with each new holder of the lock. Send it with your writes so that a database can reject a holder that
    /// was paused and has lost the lock. Readers and semaphore callers that wait concurrently can receive their tokens out of order.
    /// </summary>
    FencingToken FencingToken { get; }

    /// <summary>
    /// Gets a cancellation token that is canceled if the lease is lost before its holder releases it. Pass it to the work that runs under
    /// the lock. If renewals fail, it's canceled before Redis gives the lock to another caller. Cancellation can come too late if this
    /// process is paused, if Redis loses the lock, or after a forced release. Releasing the lease never cancels the token. Callbacks and
    /// linked tokens don't require an available thread pool thread.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>
    /// Gets the underlying leases if this lease represents locks that were acquired together or is a shared lease; otherwise, an empty
    /// list. Each part has its own name, ID and fencing token, and code that checks fencing tokens must check each part.
    /// </summary>
    IReadOnlyList<ILockLease> Parts => [];

    /// <summary>
    /// Gets the time after which the lock expires if this holder stops renewing it. For multiple locks, this is the shortest TTL. The value
    /// can be null only in third-party implementations.
    /// </summary>
    TimeSpan? Ttl => null;

    /// <summary>
    /// Throws if the lease is no longer valid according to the clock of this process. Call it immediately before an important write.
    /// </summary>
    /// <exception cref="LockLostException">The lease is lost or was released.</exception>
    void ThrowIfLost();

    /// <summary>
    /// Releases the lock. Call this method instead of disposing the lease if you need to know whether the lock was held until the end.
    /// Subsequent calls have no effect and return the result of the first call.
    /// </summary>
    /// <returns>
    /// <see langword="true"/> if the lease was still valid or was detached; <see langword="false"/> if it was lost, or if closing its
    /// session already released the lock. Another holder's lock is never affected.
    /// </returns>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond within the timeout, so the outcome is unknown. The lock is released as soon as the store is available
    /// again, or expires after its TTL.
    /// </exception>
    ValueTask<bool> ReleaseAsync();

    /// <summary>
    /// Converts this lease to a detached lease without releasing the lock, for example for a user who opens a document now and saves it ten
    /// minutes later. A detached lease belongs to no process. Any application instance can pass the returned handle to
    /// <see cref="ILockProvider.Attach"/>, and the lease is renewed only through that handle. Afterward, releasing or disposing this object
    /// has no effect.
    /// </summary>
    /// <param name="ttl">
    /// The time for which the detached lease remains valid after this call and after each renewal, from 100 ms to 24 h. If null, the TTL of
    /// this lease is used.
    /// </param>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before the request is sent. It doesn't cancel a request that was already sent.
    /// </param>
    /// <returns>
    /// The handle. The detached lease has a new ID and a greater fencing token. However, a lease that was obtained from a handle retains
    /// its ID, token and TTL, and the same handle is returned again.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="ttl"/> is out of range, or differs from the TTL of the handle that the lease was obtained from.
    /// </exception>
    /// <exception cref="LockLostException">The lease is lost, or was already released or detached.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond. If the request might have reached the store, this lease is lost and the lock expires no later than after
    /// its TTL.
    /// </exception>
    /// <exception cref="NotSupportedException">This lease cannot be detached.</exception>
    ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default);
}
