namespace RedisLocking;

/// <summary>
/// Represents a group of mutex leases and election leaderships that share one TTL and are lost together. If the process crashes, all of them are
/// released when the session expires. A running process renews the session instead of each lock, except on a Redis deployment with hash
/// slots, such as a Cluster. Disposing the session closes it and never throws.
/// </summary>
/// <remarks>
/// <para>
/// A session supports only mutexes and elections, because each reader, writer and permit has a separate expiration time in the store. Two
/// sessions exclude each other like two processes. The same lock can be acquired through a session by one caller and without a session by
/// another.
/// </para>
/// <para>
/// A lease in a session works like any other lease and has its own fencing token. It has no separate TTL or maximum hold time, and
/// detaching it throws <see cref="NotSupportedException"/>.
/// </para>
/// <para>
/// A session's lease supports <c>GuardAsync</c>, and administration reports the session's remaining TTL for it. <c>ReplicaAcks</c> applies to
/// opening the session and to each lease.
/// </para>
/// <para>
/// After a failover, the promoted replica might be missing a recently acquired lock. To detect this, the library checks each new lease four
/// times. If Redis doesn't reply to these checks for one TTL, the whole session is lost.
/// </para>
/// <para>In a Cluster or on a sharded endpoint, the following rules apply:</para>
/// <list type="bullet">
/// <item>If the node of one lock is unreachable for the TTL, the whole session is lost.</item>
/// <item>If the key of one lock is deleted, that lease is lost within a third of the TTL.</item>
/// <item>
/// If the session's key is deleted, the locks remain held until you close the session or the TTL elapses. A session's leaderships behave this
/// way on any Redis server.
/// </item>
/// <item>
/// If versioned values expire with the session, the session has an additional key in each of their slots, and is lost if one is deleted.
/// </item>
/// </list>
/// <para>
/// If a single Redis server becomes sharded, its open sessions are lost. Close each session and open a new one. Until you do, other callers get
/// <c>LockUnavailableException</c> for its locks. If the session's process has crashed, they get the exception for about an hour, unless you
/// force-release the locks.
/// </para>
/// </remarks>
public interface ILockSession : IAsyncDisposable
{
    /// <summary>Gets the time after which the session expires if the process crashes.</summary>
    TimeSpan Ttl { get; }

    /// <summary>
    /// Gets a cancellation token that is canceled if the session is lost before it's closed. All of its leases are lost with it. Provided
    /// that the clocks are accurate, this happens before another caller can acquire any of the locks. Callbacks and linked tokens don't
    /// require an available thread pool thread.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>
    /// Returns a mutex whose leases belong to the session. Mutexes with the same name are the same lock, with or without a session.
    /// </summary>
    /// <param name="name">The name.</param>
    /// <returns>
    /// The lock. Acquiring it throws <see cref="LockLostException"/> if the session is lost, and <see cref="ObjectDisposedException"/> if
    /// the session is closed, even during a wait. If the holder is outside this session, the lock passes to a waiter in the session only
    /// through the store. To acquire multiple mutexes together, use the session's <see cref="AllOf"/> method.
    /// </returns>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes.</exception>
    /// <exception cref="ObjectDisposedException">The session or its provider is closed.</exception>
    IDistributedLock Mutex(LockName name);

    /// <summary>Combines mutexes of this session into one lock that acquires all of them or none.</summary>
    /// <param name="locks">From 1 to <see cref="ILockProvider.MaxLocks"/> locks of this session, with distinct names.</param>
    /// <exception cref="ArgumentException">
    /// The list is empty or too long, a name occurs twice, or a lock does not belong to the session. The message identifies the lock.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The session or its provider is closed.</exception>
    IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks);

    /// <summary>
    /// Returns a candidate for an election whose leadership is bound to the session. The leadership has the session's TTL but is renewed
    /// separately. Elections with the same name are the same election, with or without a session.
    /// </summary>
    /// <param name="name">The name.</param>
    /// <returns>
    /// The candidate. If the session is lost or closed, its campaigns throw the exceptions that are described for <see cref="Mutex"/>.
    /// </returns>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes.</exception>
    /// <exception cref="ObjectDisposedException">The session or its provider is closed.</exception>
    IElection Election(LockName name);

    /// <summary>
    /// Closes the session. All waits for its locks fail with an exception. All of its leases are released, even if they are still in use,
    /// and <see cref="ILockLease.Lost"/> notifies their holders. Close a session only after its work is done. Subsequent calls return the
    /// result of the first call.
    /// </summary>
    /// <returns>
    /// <see langword="true"/> if the session was still valid; <see langword="false"/> if it was lost. Another holder's lock is never
    /// affected.
    /// </returns>
    /// <remarks>
    /// If this method releases a lease that's still in use, that lease's <c>ReleaseAsync</c> returns <c>false</c>, because another caller might
    /// have acquired the lock while the holder was working.
    /// </remarks>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond, so the outcome is unknown. The locks are released when the store is available again, or at the latest
    /// when the session expires.
    /// </exception>
    ValueTask<bool> CloseAsync();
}
