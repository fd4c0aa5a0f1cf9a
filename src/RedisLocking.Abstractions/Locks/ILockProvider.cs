using RedisLocking.Jobs;

namespace RedisLocking;

/// <summary>
/// Creates locks by name. Inject it where you need a lock. A name stands for one kind of lock at a time: while it is held
/// as one kind, acquiring it as another kind throws <see cref="LockUnavailableException"/>.
/// </summary>
public interface ILockProvider
{
    /// <summary>The largest number of permits of a semaphore: 1,000,000.</summary>
    const int MaxPermits = 1_000_000;

    /// <summary>The largest number of locks that <see cref="AllOf"/> takes together: 1,000.</summary>
    const int MaxLocks = 1_000;

    /// <summary>
    /// Returns a lock with one holder at a time. This call does not take the lock: call <c>RunAsync</c>, <c>AcquireAsync</c> or
    /// <c>TryAcquireAsync</c> on the result.
    /// </summary>
    /// <param name="name">The name. Mutexes with the same name are the same lock, in every process.</param>
    /// <param name="options">The settings of its leases, such as the TTL. Null uses the provider's options.</param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    IDistributedLock Mutex(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// A lock that any number of readers can hold together while there is no writer. It is the reader's side of
    /// <see cref="WriteLock"/> with the same name. Readers and writers are served in the order in which they came, so a
    /// waiting writer blocks later readers. Its leases are <see cref="IReadWriteLease"/>s.
    /// </summary>
    /// <inheritdoc cref="Mutex"/>
    IDistributedLock ReadLock(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// A lock with one writer, which excludes readers and other writers. It is the writer's side of
    /// <see cref="ReadLock"/> with the same name.
    /// </summary>
    /// <inheritdoc cref="Mutex"/>
    IDistributedLock WriteLock(LockName name, LeaseOptions? options = null);

    /// <summary>A lock that up to <paramref name="permits"/> callers can hold at a time, for example five senders to one mail server.</summary>
    /// <param name="name">The name. Semaphores with the same name are the same lock, in every process.</param>
    /// <param name="permits">
    /// 1 to <see cref="MaxPermits"/>. If callers use different numbers while the semaphore is held, the number of the newest provider
    /// applies to later grants. Existing holders keep their permits.
    /// </param>
    /// <param name="options">The settings of its leases, such as the TTL. Null uses the provider's options.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="permits"/> is below 1 or above 1,000,000.</exception>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null);

    /// <summary>
    /// Several locks of any kind as one: all of them are taken, or none. The lease has the name and the token of the first lock.
    /// <see cref="ILockLease.Parts"/> has the lease of each lock. The lease is lost as soon as one of them is lost. Releasing it releases all of
    /// them.
    /// </summary>
    /// <param name="locks">
    /// 1 to <see cref="MaxLocks"/> locks of this provider, each name once. For a nested <c>AllOf</c>, each of its locks counts. The wait is for all
    /// of them together. A caller that waits takes the locks in the order of their names, whatever their order here. So two such callers cannot
    /// deadlock, and one of them gets the locks.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The list is empty or too long, a name occurs twice, or a lock belongs to another provider or to a session. The
    /// message names the lock.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks);

    /// <summary>
    /// An election: one of several candidates leads, and every process can read the value that it proclaims. The returned
    /// object is one candidate. The leader holds the mutex of this name for as long as it leads.
    /// </summary>
    /// <param name="name">The name. Elections with the same name are the same election, in every process.</param>
    /// <param name="options">TTL, longest hold and owner of a leadership. Null uses the provider's options.</param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    /// <exception cref="NotSupportedException">The provider does not support elections.</exception>
    IElection Election(LockName name, LeaseOptions? options = null) => throw new NotSupportedException($"{GetType().Name} has no elections.");

    /// <summary>A job: work that runs once for each occurrence, such as each night, on one of several servers. A run holds the mutex of this name.</summary>
    /// <param name="name">The name. Jobs with the same name are the same job, in every process.</param>
    /// <param name="options">The limit on attempts, the wait and the lease. Null uses the defaults.</param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    /// <exception cref="NotSupportedException">The locks are on a quorum of servers, or the provider does not support jobs.</exception>
    IDistributedJob Job(LockName name, JobOptions? options = null) => throw new NotSupportedException($"{GetType().Name} has no jobs.");

    /// <summary>
    /// Finds a detached lease by its handle. Works for every kind of lock, and in any process. This call sends nothing to
    /// the store. If the lease has ended, the methods of the result say so.
    /// </summary>
    /// <param name="handle">The handle that <see cref="ILockLease.DetachAsync"/> returned.</param>
    /// <exception cref="ArgumentException">
    /// The text is cut off, altered, or not a handle. A forged handle with a valid format is accepted here, but no lease
    /// is found for it.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    /// <exception cref="NotSupportedException">The provider does not support detached leases.</exception>
    IDetachedLease Attach(LeaseHandle handle) => throw new NotSupportedException($"{GetType().Name} has no detached leases.");

    /// <summary>
    /// Opens a session: any number of mutexes that share one TTL and one renewal, and are lost together. Use it if a
    /// process holds thousands of locks for a long time. See <see cref="ILockSession"/>.
    /// </summary>
    /// <param name="ttl">
    /// How long the session and its leases outlive a crashed process: 100 ms to 24 h. A running process renews the
    /// session every third of this time.
    /// </param>
    /// <param name="cancellationToken">Cancels the call. If the session is opened at the same moment, it is closed again.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is outside that range.</exception>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    /// <exception cref="NotSupportedException">
    /// The locks are on a quorum of servers, or the provider does not support sessions.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) => throw new NotSupportedException($"{GetType().Name} has no sessions.");

    /// <summary>Same, with the TTL of the provider's options, or <see cref="LeaseOptions.DefaultTtl"/> if it has none.</summary>
    /// <inheritdoc cref="OpenSessionAsync(TimeSpan, CancellationToken)"/>
    ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => OpenSessionAsync(LeaseOptions.DefaultTtl, cancellationToken);
}
