namespace RedisLocking;

/// <summary>
/// A lock that this caller holds. The lease is renewed until you release it. Disposing it releases it and never throws:
/// if the store does not answer, the failure is logged, and the lock ends by its TTL. A lease belongs to no thread and no
/// task, so you can pass it on. It is not reentrant.
/// </summary>
/// <remarks>
/// A lease can end while its holder still works: the store was out of reach for the TTL, the lock was deleted, or the
/// process was paused. <see cref="Lost"/> signals this as soon as this process can know it. A paused process cannot know
/// it, but the resource that it writes to can: send <see cref="FencingToken"/> with each write.
/// </remarks>
public interface ILockLease : IAsyncDisposable
{
    /// <summary>The name of the lock.</summary>
    LockName Name { get; }

    /// <summary>
    /// The unique id of this grant: <c>v1/machine/pid/random/sequence</c>. An owner label stands before the random part.
    /// If the lease belongs to a session, <c>@</c> and the session follow at the end. A number after a dot counts the
    /// grants that passed from one caller to the next in this process, without a call to the store. The store keeps the
    /// id while the lease lasts.
    /// </summary>
    string LeaseId { get; }

    /// <summary>
    /// A number that rises with each new holder of the lock. Send it with your writes, so that a database can refuse a holder that was paused and
    /// has lost the lock. Readers and permits that wait at the same time may get their tokens out of order.
    /// </summary>
    FencingToken FencingToken { get; }

    /// <summary>
    /// Cancelled when the lease ends before its holder releases it. Pass it to the work under the lock. If renewals fail, it is cancelled before
    /// Redis gives the lock to another caller. It can come too late if this process is paused, if Redis loses the lock, or after a forced release.
    /// Releasing the lease never cancels it. Callbacks and linked tokens need no free thread of the thread pool.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>
    /// The leases of the single locks, if this lease stands for several: locks that were taken together, or a shared
    /// lease. Each part has its own name, id and token, and code that checks tokens checks each of them. Empty if the
    /// lease is for one lock.
    /// </summary>
    IReadOnlyList<ILockLease> Parts => [];

    /// <summary>
    /// How long the lock outlives this holder if it stops renewing. For several locks it is the shortest TTL. It can be null only in an
    /// implementation that is not part of RedisLocking.
    /// </summary>
    TimeSpan? Ttl => null;

    /// <summary>Throws if the lease has ended by this process's clock. Call it right before an important write.</summary>
    /// <exception cref="LockLostException">The lease is lost or was released.</exception>
    void ThrowIfLost();

    /// <summary>
    /// Releases the lock. Call it instead of disposing if you need to know whether you held the lock to the end. Further
    /// calls have no effect and return the result of the first call.
    /// </summary>
    /// <returns>
    /// True if the lease was valid until now, or was detached. False if it was lost before, or if closing its session has already released
    /// the lock. In that case no other holder's lock was touched.
    /// </returns>
    /// <exception cref="LockUnavailableException">
    /// The store did not answer within the timeout, so the outcome is unknown. The lock is released as soon as the store
    /// answers again, or ends by its TTL.
    /// </exception>
    ValueTask<bool> ReleaseAsync();

    /// <summary>
    /// Ends this lease without releasing the lock. The lock continues as a detached lease, which belongs to no process.
    /// Any server finds it by the returned handle (<see cref="ILockProvider.Attach"/>). It is renewed only through that
    /// handle. An example is an editor that opens a document now and saves it in ten minutes. Releasing or disposing this
    /// object afterwards does nothing.
    /// </summary>
    /// <param name="ttl">How long the detached lease lasts after this call and after each renewal: 100 ms to 24 h. Null uses this lease's TTL.</param>
    /// <param name="cancellationToken">Checked before the request is sent. A sent request is not abandoned.</param>
    /// <returns>
    /// The handle. A detached lease is a new grant with a new id and a greater token. A lease that came from a handle
    /// keeps its id, token and TTL, and gets the same handle again.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="ttl"/> is outside that range, or was given for a lease that came from a handle.
    /// </exception>
    /// <exception cref="LockLostException">The lease has ended: it is lost, or was released or detached before.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not answer. If the request may have reached it, this lease is lost, and the lock ends by its TTL at
    /// the latest.
    /// </exception>
    /// <exception cref="NotSupportedException">This lease cannot be detached.</exception>
    ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"The lease of lock '{Name}' is a {GetType().Name}, which cannot be detached.");
}
