using RedisLocking.Jobs;

namespace RedisLocking;

/// <summary>
/// Creates locks by name. Inject this service wherever you need a lock. A name can be used for only one lock type at a time: while it's
/// held as one type, acquiring it as another type throws <see cref="LockUnavailableException"/>.
/// </summary>
/// <remarks>
/// <para>
/// If you write a provider that wraps another provider, return the inner provider's locks and leases without wrapping them.
/// </para>
/// <para>
/// A wrapper must also implement <c>IServiceProvider</c> and forward <c>GetService</c>. The library calls that method to get features such as
/// <c>ILockAdministration</c>, <c>IAnswerStore</c>, health check warnings and the TTL limit. If the wrapper changes lock names, also wrap
/// <c>ILockAdministration</c> and <c>IAnswerStore</c>, because they otherwise use the inner provider's names.
/// </para>
/// </remarks>
public interface ILockProvider
{
    /// <summary>The maximum number of permits of a semaphore: 1,000,000.</summary>
    const int MaxPermits = 1_000_000;

    /// <summary>The maximum number of locks that <see cref="AllOf"/> can combine: 1,000.</summary>
    const int MaxLocks = 1_000;

    /// <summary>
    /// Returns a lock that has at most one holder at a time. This method doesn't acquire the lock. To acquire it, call <c>RunAsync</c>,
    /// <c>AcquireAsync</c> or <c>TryAcquireAsync</c> on the result.
    /// </summary>
    /// <param name="name">The name. Mutexes with the same name are the same lock, in every process.</param>
    /// <param name="options">The lease options, such as the TTL. If null, the provider options are used.</param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    IDistributedLock Mutex(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// Returns the read side of a reader-writer lock, which any number of readers can hold while there is no writer.
    /// <see cref="WriteLock"/> with the same name returns the write side. Readers and writers are served in arrival order, so a waiting
    /// writer blocks later readers. The leases implement <see cref="IReadWriteLease"/>.
    /// </summary>
    /// <param name="name">The name. Reader-writer locks with the same name are the same lock, in every process.</param>
    /// <param name="options">The lease options, such as the TTL. If null, the provider options are used.</param>
    /// <inheritdoc cref="Mutex"/>
    /// <remarks>
    /// If more than 64 readers in one process are waiting, the additional readers can overtake a writer in another process. To prevent that, set
    /// the provider's <c>LocalPassBudget</c> option to 0.
    /// </remarks>
    IDistributedLock ReadLock(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// Returns the write side of a reader-writer lock, which excludes readers and other writers. <see cref="ReadLock"/> with the same name
    /// returns the read side.
    /// </summary>
    /// <param name="name">The name. Reader-writer locks with the same name are the same lock, in every process.</param>
    /// <param name="options">The lease options, such as the TTL. If null, the provider options are used.</param>
    /// <inheritdoc cref="Mutex"/>
    IDistributedLock WriteLock(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// Returns a lock that up to <paramref name="permits"/> callers can hold at a time, for example five senders to one mail server.
    /// </summary>
    /// <param name="name">The name. Semaphores with the same name are the same lock, in every process.</param>
    /// <param name="permits">
    /// The number of permits, from 1 to <see cref="MaxPermits"/>. If providers specify different numbers while the semaphore is held, later
    /// acquisitions use the number from the provider that was started most recently. Existing holders keep their permits.
    /// </param>
    /// <param name="options">The lease options, such as the TTL. If null, the provider options are used.</param>
    /// <remarks>
    /// <para>
    /// If calls to the same provider specify different numbers of permits, the number from the latest call is used.
    /// </para>
    /// <para>
    /// For semaphores and read locks, a lease's fencing token is greater than the tokens of all leases that were acquired before the lease was
    /// requested. A reader's token is also greater than every previous writer's token. A caller that acquires a permit or read lock while you wait
    /// can have a greater token than yours, unless the provider's <c>LocalPassBudget</c> option is 0.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="permits"/> is below 1 or above 1,000,000.</exception>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null);

    /// <summary>
    /// Combines locks of any type into one lock that acquires all of them or none. The lease has the name and fencing token of the first
    /// lock, and <see cref="ILockLease.Parts"/> contains the individual leases. The lease is lost as soon as any part is lost, and
    /// releasing it releases all parts. If a lock is lost while the others are awaited, all of them are acquired again within the remaining wait.
    /// </summary>
    /// <param name="locks">
    /// From 1 to <see cref="MaxLocks"/> locks of this provider, with distinct names. Each lock in a nested <c>AllOf</c> counts toward the
    /// limit. The wait time applies to all locks together. A waiting caller acquires the locks in name order, regardless of their order in
    /// this list, so two such callers can't deadlock and one of them succeeds.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The list is empty or too long, a name occurs twice, or a lock belongs to another provider or to a session. The message identifies
    /// the lock.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks);

    /// <summary>
    /// Returns a candidate for a leader election. One candidate at a time is the leader, and every process can read the value that it
    /// proclaims. The leader holds the mutex with this name until it resigns or loses its lease.
    /// </summary>
    /// <param name="name">The name. Elections with the same name are the same election, in every process.</param>
    /// <param name="options">
    /// The options for a leadership, such as its TTL, maximum hold time and owner. If null, the provider options are used.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    /// <exception cref="NotSupportedException">The provider does not support elections.</exception>
    IElection Election(LockName name, LeaseOptions? options = null);

    /// <summary>
    /// Returns a job that runs once for each occurrence, such as each night, on one of multiple application instances. Each run holds the
    /// mutex with this name.
    /// </summary>
    /// <param name="name">The name. Jobs with the same name are the same job, in every process.</param>
    /// <param name="options">The attempt limit, wait time and lease options. If null, the defaults are used.</param>
    /// <exception cref="ArgumentException">The name is empty or over 1,024 bytes, or an option is out of its range.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    /// <exception cref="NotSupportedException">The locks are on a quorum of servers, or the provider does not support jobs.</exception>
    IDistributedJob Job(LockName name, JobOptions? options = null);

    /// <summary>
    /// Returns the detached lease that a handle identifies, for any lock type and in any process. This method doesn't contact the store.
    /// The methods of the returned object report whether the lease still exists.
    /// </summary>
    /// <param name="handle">The handle that <see cref="ILockLease.DetachAsync"/> returned.</param>
    /// <exception cref="ArgumentException">
    /// The handle is truncated, altered or malformed. A forged handle with a valid format is accepted, but it doesn't match any lease.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    /// <exception cref="NotSupportedException">The provider does not support detached leases.</exception>
    IDetachedLease Attach(LeaseHandle handle);

    /// <summary>
    /// Opens a session, in which any number of mutexes share one TTL and one renewal and are lost together. Use a session if a process
    /// holds thousands of locks for a long time. See <see cref="ILockSession"/>.
    /// </summary>
    /// <param name="ttl">
    /// The time after which the session and its leases expire if the process crashes, from 100 ms to 24 h. A running process renews the
    /// session each time a third of this time has elapsed.
    /// </param>
    /// <param name="cancellationToken">
    /// A cancellation token that cancels the call. If the session is opened at the same moment, it is closed again.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is outside that range.</exception>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    /// <exception cref="NotSupportedException">
    /// The locks are on a quorum of servers, or the provider does not support sessions.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default);

    /// <summary>
    /// Opens a session with the TTL from the provider options, or with <see cref="LeaseOptions.DefaultTtl"/> if the provider has none.
    /// </summary>
    /// <inheritdoc cref="OpenSessionAsync(TimeSpan, CancellationToken)"/>
    ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default);
}
