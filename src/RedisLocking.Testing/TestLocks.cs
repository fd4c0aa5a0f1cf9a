using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Jobs;
using RedisLocking.Testing.Administration;
using RedisLocking.Testing.Elections;
using RedisLocking.Testing.Idempotency;
using RedisLocking.Testing.Jobs;
using RedisLocking.Testing.Leases;
using RedisLocking.Testing.Locks;
using RedisLocking.Testing.Sessions;

namespace RedisLocking.Testing;

/// <summary>
/// Locks for tests of code that takes locks. They behave like those of <see cref="InMemoryLockProvider"/>, with its
/// queues, timeouts and rising tokens, and can use a clock that the test controls. A test can simulate faults
/// (<see cref="Hold(LockName)"/>, <see cref="Fail(LockName)"/>, <see cref="Lose(LockName)"/>,
/// <see cref="Delay(LockName, TimeSpan)"/>) and check what happened (<see cref="History"/>, <see cref="Held"/>).
/// </summary>
/// <remarks>Create one object for each test. Different objects are independent. Thread-safe.</remarks>
public sealed partial class TestLocks : ILockProvider, IServiceProvider, IDisposable, IAsyncDisposable
{
    private readonly TestStore _store;

    /// <summary>Creates a provider without held locks and without faults.</summary>
    /// <param name="timeProvider">
    /// The clock for waits, delays, <see cref="LeaseOptions.MaxHold"/> and tokens, for example a <c>FakeTimeProvider</c>.
    /// Null uses the system clock.
    /// </param>
    public TestLocks(TimeProvider? timeProvider = null)
        : this(timeProvider, new DeadlockOptions())
    {
    }

    /// <summary>Creates a provider with the application's rules about deadlocks, so that tests find code that breaks them.</summary>
    /// <param name="timeProvider">The clock. Null uses the system clock.</param>
    /// <param name="deadlocks">How deadlocks are found and prevented.</param>
    /// <param name="loggerFactory">Creates the logger for the warnings about deadlocks. Null logs nothing.</param>
    /// <exception cref="ArgumentException">An option is out of range. The message names it.</exception>
    public TestLocks(TimeProvider? timeProvider, DeadlockOptions deadlocks, ILoggerFactory? loggerFactory = null)
    {
        if (DeadlockOptionsRules.FindMistake(deadlocks) is { } mistake)
            throw new ArgumentException(mistake, nameof(deadlocks));

        _store = new TestStore(timeProvider ?? TimeProvider.System, deadlocks, loggerFactory ?? NullLoggerFactory.Instance);
        Administration = new TestAdministration(_store);
        Answers = new TestAnswerStore(_store);
    }

    /// <summary>All events so far, in their order. The holder that <see cref="Hold(LockName)"/> simulates causes no events.</summary>
    public IReadOnlyList<LockEvent> History => _store.History.Snapshot();

    /// <summary>
    /// The locks that the code under test holds now, in the order of their grants. A name occurs once for each holder. A
    /// detached lease counts as a holder until it is released or its TTL ends. An empty list at the end of a test shows
    /// that no lock was left behind.
    /// </summary>
    public IReadOnlyList<LockName> Held =>
        [.. _store.Held.Where(hold => hold is not TestDetachedHold { IsLive: false }).DistinctBy(hold => hold.LeaseId, StringComparer.Ordinal).Select(hold => hold.Name)];

    /// <summary>
    /// Shows which locks are held, and takes locks away. A lock that <see cref="Hold(LockName)"/> holds appears after the
    /// code under test has first requested it. The administration has the same delays and outages as the locks. A listing
    /// is affected by those of all locks.
    /// </summary>
    public ILockAdministration Administration { get; }

    /// <summary>
    /// Stores the answers of idempotent requests. The name of a record is that of the request's lock, and has the same
    /// delays and outages.
    /// </summary>
    public IAnswerStore Answers { get; }

    object? IServiceProvider.GetService(Type serviceType) =>
        new ProviderFeatures { Administration = Administration, Answers = Answers, Jobs = new TestJobRecords(_store) }.GetService(serviceType);

    private InMemoryLockProvider Inside
    {
        get
        {
            ObjectDisposedException.ThrowIf(_store.IsDisposed, this);
            return _store.Inside;
        }
    }

    /// <inheritdoc/>
    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) =>
        Lock(Inside.Mutex(name, ForInside(options)), null, options);

    /// <inheritdoc/>
    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) =>
        Lock(Inside.ReadLock(name, ForInside(options)), Inside.WriteLock(name), options);

    /// <inheritdoc/>
    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) =>
        Lock(Inside.WriteLock(name, ForInside(options)), null, options);

    /// <inheritdoc/>
    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) =>
        Lock(Inside.Semaphore(name, permits, ForInside(options)), null, options, isSemaphore: true);

    /// <inheritdoc/>
    /// <remarks>
    /// If <see cref="Hold(LockName)"/> holds the lock, that holder leads and proclaims <c>somebody else</c>. During an
    /// outage, observers get no changes.
    /// </remarks>
    public IElection Election(LockName name, LeaseOptions? options = null)
    {
        var (inside, provider) = (ForInside(ElectionOptions.Checked(name, options)), Inside);
        return new TestElection(provider.Election(name, inside).Name, () => provider.Election(name, inside), options?.MaxHold, _store);
    }

    /// <inheritdoc/>
    /// <remarks>The record of a job has the same delays and outages as its mutex.</remarks>
    public IDistributedJob Job(LockName name, JobOptions? options = null) => new Job(Mutex(name, options?.Lease), JobRecords.Of(this), options, _store.Time);

    /// <inheritdoc/>
    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = JointParts.Of<TestLock, TestStore>(locks, _store, static (part, store) => part.IsOf(store) && part.Session is null);
        ObjectDisposedException.ThrowIf(_store.IsDisposed, this);
        return parts is [var only] ? only : new TestJointLock(parts, _store.Inside.AllOf([.. parts.Select(part => part.Inside)]), _store);
    }

    /// <inheritdoc/>
    public IDetachedLease Attach(LeaseHandle handle)
    {
        var parts = HandleText.Read(handle);
        ObjectDisposedException.ThrowIf(_store.IsDisposed, this);
        return parts is [var only] ? Attach(only) : new JointDetachedLease([.. parts.Select(Attach)]);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// A session ends only when it or its provider is closed. Its locks can have the same faults as any other.
    /// <see cref="Lose()"/> takes away its leases, but leaves the session open.
    /// </remarks>
    public async ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) =>
        new TestSession(await Inside.OpenSessionAsync(ttl, cancellationToken).ConfigureAwait(false), Inside, _store);

    /// <inheritdoc/>
    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => OpenSessionAsync(LeaseOptions.DefaultTtl, cancellationToken);

    /// <summary>
    /// Closes the provider. Waiting callers get a <see cref="LockUnavailableException"/>, and
    /// <see cref="ILockLease.Lost"/> signals the end to holders. Further calls have no effect.
    /// </summary>
    public void Dispose() => _store.Dispose();

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private TestDetachedLease Attach(DetachedGrant grant) => grant.IsLeadership ? new TestDetachedLeadership(grant, _store) : new TestDetachedLease(grant, _store);

    private TestLock Lock(IDistributedLock inside, IDistributedLock? excluding, LeaseOptions? options, bool isSemaphore = false) =>
        new(inside, excluding ?? inside, options?.MaxHold, isSemaphore, _store) { SharesHeld = options is { ShareHeld: true } };

    // The leases and locks of this provider apply MaxHold and ShareHeld. The TTL is still reduced to MaxHold.
    private static LeaseOptions? ForInside(LeaseOptions? options)
    {
        if (options?.MaxHold is not { } maxHold)
            return options is { ShareHeld: true } ? options with { ShareHeld = false } : options;

        var ttl = options.Ttl ?? LeaseOptions.DefaultTtl;
        return options with { Ttl = maxHold < ttl ? maxHold : ttl, MaxHold = null, ShareHeld = false };
    }

    internal static TestLocks For(IServiceProvider services)
    {
        var locks = new TestLocks((TimeProvider?)services.GetService(typeof(TimeProvider)));
        locks.Inside.ServingIn(services);
        return locks;
    }
}
