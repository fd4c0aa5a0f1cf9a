using System.Collections.Concurrent;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.MultiLocks;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>
/// Represents a session in Redis. The session holds a lease on a dedicated key. It has a separate in-process lock table, so that a lock that it
/// releases is never passed directly to a local waiter outside the session. A lock entry represents a lease ID in Redis that this process renews.
/// </summary>
/// <remarks>
/// When a session is closed or lost, its own lease and all leases in its table become invalid, and the table is closed. A lock that is being acquired
/// at that moment is handled in one of three ways: it's released because no caller waits for it anymore, its new lease detects that the session is
/// over, or the lease is already in the table and is invalidated with the others.
/// </remarks>
internal sealed class RedisSession : ILockSession
{
    // Leases are released in chunks of this size, which Redis completes well within the operation deadline.
    private const int MaxConcurrentReleases = 4096;

    private const string ClosedReason = "its session is over";

    private readonly SessionLayout _layout;
    private readonly KeySpace _keys;
    private readonly AcquisitionServices _services;
    private readonly RedisSessions _sessions;
    private readonly SessionKind _kind;
    private readonly LockTable _table;

    /// <summary>The leases that became invalid with the session and might not have been released yet.</summary>
    private readonly ConcurrentQueue<RedisLease> _invalidatedLeases = [];
    private readonly MultiLockAcquirer _multiLockAcquirer;

    /// <summary>Runs <see cref="CloseOnceAsync"/> once. All callers of <see cref="CloseAsync"/> share its result.</summary>
    private readonly Lazy<Task<bool>> _closing;

    /// <summary>The lease on the session's key. It's null while the session is being opened, so methods that can run then check for null.</summary>
    private volatile RedisLease _lease = null!;
    private SessionMutexKind _mutex = null!;
    private Func<LockName, IElection> _createElection = null!;

    /// <summary>Completes when the leases that were lost with the session have been reported. It's already complete if the session wasn't lost.</summary>
    private volatile Task _lossReported = Task.CompletedTask;

    /// <summary>Set when <see cref="CloseAsync"/> is called. New calls are then rejected.</summary>
    private volatile bool _isClosed;

    /// <summary>
    /// Set when <see cref="ReleaseLeasesAsync"/> starts to release <see cref="_invalidatedLeases"/>. A lease that is queued later must be released
    /// separately.
    /// </summary>
    private volatile bool _isReleasing;

    /// <summary>Initializes a new instance of the <see cref="RedisSession"/> class.</summary>
    /// <param name="layout">Describes how the session is stored in Redis.</param>
    /// <param name="ttl">The TTL of the session.</param>
    /// <param name="keys">Creates the Redis keys.</param>
    /// <param name="sessionStore">The store for the lease on the session's key.</param>
    /// <param name="services">The services that all lock types share.</param>
    /// <param name="sessions">The sessions of the provider.</param>
    public RedisSession(SessionLayout layout, TimeSpan ttl, KeySpace keys, LockStore sessionStore, AcquisitionServices services, RedisSessions sessions)
    {
        _layout = layout;
        _keys = keys;
        _services = services;
        _sessions = sessions;
        _kind = new SessionKind(sessionStore, services, OnSessionLost);
        _table = new LockTable(services);
        _multiLockAcquirer = sessions.CreateMultiLockAcquirer(layout, _table);
        _closing = new Lazy<Task<bool>>(CloseOnceAsync);
        Ttl = ttl;
    }

    public TimeSpan Ttl { get; }

    public CancellationToken Lost => _lease.Lost;

    /// <summary>Gets the lease on the session's key.</summary>
    public RedisLease Lease => _lease;

    /// <summary>Gets the leases that represent the session in other hash slots, or null if the server has no hash slots.</summary>
    public SlotLeases? SlotLeases { get; private set; }

    // While the provider is being disposed, the session's locks behave like locks without a session.
    private bool IsProviderClosing => Entry.Host.IsClosing;

    /// <summary>Gets the lock entry of the session's key.</summary>
    public LockEntry Entry => _lease.Entry;

    /// <summary>Opens the session. This method must be called exactly once, before the session is used.</summary>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the session was created anyway, it's removed.</exception>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        var terms = new LeaseTerms(Ttl, MaxHold: null);
        var lease = await _table.AcquireAsync(_kind, _layout.Keys, terms, TimeSpan.Zero, OnConflict.Throw, cancellationToken).ConfigureAwait(false);
        _lease = (RedisLease)lease!;
        var store = _sessions.GetMutexStore(_layout);
        _mutex = new SessionMutexKind(LockKinds.Mutex, _layout.IdSuffix, Entry, store, _services, OnLeaseLost);
        SlotLeases = _layout.HasSlots ? new SlotLeases(this, _table, _keys, store, _services) : null;
        _createElection = _sessions.CreateElectionFactory(this);
    }

    public IDistributedLock Mutex(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        ThrowIfClosed();
        return new SessionLock(this, _mutex, _keys.ForLock(name), _layout.LeaseTerms, _table);
    }

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = MultiLockParts.Flatten<RedisLock, LockTable>(locks, _table, static (part, table) => part.BelongsTo(table));
        ThrowIfClosed();
        return parts is [var only] ? only : new SessionMultiLock(this, parts, _multiLockAcquirer);
    }

    public IElection Election(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        ThrowIfClosed();
        return _createElection(name);
    }

    /// <summary>Creates a lock of another type that is tied to the session. Its leases have the session's TTL and are renewed separately.</summary>
    public RedisLock CreateLock(LockKind kind, LockName name) => new SessionLock(this, kind, _keys.ForLock(name), new LeaseTerms(Ttl, MaxHold: null), _table);

    /// <summary>
    /// Called when a lease in the session is lost. If the cause is the loss of the session or the disposal of the provider, the lease might still
    /// exist in Redis, so it's queued to be released when the session is closed.
    /// </summary>
    public void OnLeaseLost(RedisLease lease)
    {
        // Redis can soon grant an expired lock to another caller. Mark the session as lost now, so that its Lost token is canceled before that happens.
        if (lease.Entry.Loss == LossCause.Expired)
            Entry.Expire();
        if (lease.Entry.Loss != LossCause.Session && lease.Entry.Loss != LossCause.Shutdown)
            return;
        _invalidatedLeases.Enqueue(lease);

        // The holder might have closed the session as soon as it detected the loss, before the lease was added to the queue. ReleaseLeasesAsync
        // can then miss the lease, so release it here.
        if (_isReleasing)
            _ = RevokeInBackgroundAsync(lease);
    }

    public ValueTask<bool> CloseAsync()
    {
        _isClosed = true;
        return new ValueTask<bool>(_closing.Value);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await CloseAsync().ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // As with a lease, the failure is logged, and the session is removed later.
        }
    }

    /// <summary>Throws an exception that states the reason if the session is closed or lost.</summary>
    /// <param name="name">The requested lock.</param>
    /// <param name="innerException">The exception that revealed the loss, if any.</param>
    public void ThrowIfOver(LockName name, Exception? innerException = null)
    {
        // Check the entry first, because it also becomes invalid when the session is closed. In the opposite order, a session that is closed between
        // the two checks would be reported as lost.
        var isOver = Entry.IsInvalid;
        ThrowIfClosed();
        if (isOver)
            throw SessionErrors.CreateLostException(name, Entry.Loss.Description, innerException);
    }

    /// <summary>Handles a failure to acquire a lock, and throws if the cause is that the session is closed or lost.</summary>
    public void DetectLossAndThrowIfOver(LockName name, Exception failure)
    {
        if (failure.InnerException is StoreFailure { IsSessionOver: true })
            Entry.OnMissingInRedis();
        LoseIfSlotsEnabled();
        if (!IsProviderClosing)
            ThrowIfOver(name, failure);
    }

    /// <summary>Schedules immediate renewals to check whether Redis still has the session and all of its leases.</summary>
    public void RenewSoon()
    {
        if (_lease is null)
            return; // The session is still being opened.
        Entry.RenewSoon();
        foreach (var entry in GetLockEntries())
            entry.RenewSoon();
    }

    /// <summary>
    /// Marks the session as lost if the server has started using hash slots. Scripts can then no longer read the session's key, so
    /// its locks wouldn't be freed after a crash.
    /// </summary>
    public void LoseIfSlotsEnabled()
    {
        if (_lease is not null && !_layout.HasSlots && _sessions.HasSlots)
        {
            var lost = LostEntries.Signal([Entry], LossCause.HashSlotsEnabled);
            lost.Report();
        }
    }

    /// <summary>Fails all waiters and rejects new calls, because the provider is being disposed.</summary>
    public void CloseTable() => _table.Close();

    /// <summary>Returns a task that completes when the session has no pending calls. <see cref="CloseTable"/> must be called first.</summary>
    public Task WaitUntilEmptyAsync() => _table.WaitUntilEmptyAsync();

    // A failure is ignored, because the provider logs a failed release and retries it.
    private static async Task RevokeInBackgroundAsync(RedisLease lease) => await lease.RevokeAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Returns the entries of the session's locks. The table also contains the entry of the session itself, which is excluded.
    private IEnumerable<LockEntry> GetLockEntries() => _table.GetEntries().Where(entry => entry != Entry);

    private void ThrowIfClosed()
    {
        if (_isClosed)
            throw SessionErrors.CreateClosedException();
        ObjectDisposedException.ThrowIf(IsProviderClosing, typeof(ILockProvider));
    }

    /// <summary>Called when the lease on the session's key is lost, which also invalidates all leases in the session.</summary>
    private void OnSessionLost(RedisLease lease)
    {
        _lease = lease; // The lease can be lost before OpenAsync has stored it.
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lossReported = reported.Task;
        var lost = LostEntries.Signal(GetLockEntries(), cause: null);

        // Use another thread, because reporting 100,000 leases would delay other timers and replies.
        _ = Task.Run(
            () =>
            {
                _table.Close(ClosedReason);
                lost.Report();
                _sessions.Remove(this);
                reported.SetResult();
            },
            CancellationToken.None);
    }

    private async Task<bool> CloseOnceAsync()
    {
        // Yield, because the caller might hold a lock or be on a thread that must not be delayed.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _table.Close(ClosedReason);

        // Notify the holders first, and then delete the session in Redis. Without hash slots, that frees its locks even if their releases fail.
        InvalidateLeases();
        var release = _lease.ReleaseAsync();

        // Repeat for leases that were acquired just before the table was closed.
        InvalidateLeases();
        _sessions.Remove(this);
        await _lossReported.ConfigureAwait(false);
        var failure = await ReleaseLeasesAsync().ConfigureAwait(false);

        // With ReleaseInBackground, a lease that its holder has already disposed can still have a pending release. Those releases are tracked
        // per provider, so wait for all of them.
        await _services.Host.Background.WaitForAllAsync().ConfigureAwait(false);
        var wasValid = await release.ConfigureAwait(false);

        // With hash slots, deleting the session doesn't free its locks, so the caller must be informed of a failed release.
        if (failure is not null && _layout.HasSlots)
            throw new LockUnavailableException(_lease.Name, $"Not all locks of the session could be released. {failure.Message}", failure);
        return wasValid;
    }

    private void InvalidateLeases()
    {
        var leases = GetLockEntries().Select(entry => entry.Lease!);
        var signaled = LockLease.InvalidateAll(leases, lost: false);
        foreach (var lease in signaled)
        {
            lease.ReportInvalidation();
            _invalidatedLeases.Enqueue(lease);
        }
    }

    /// <summary>Releases the session's leases. Returns the failure if a release wasn't confirmed, and otherwise null.</summary>
    private async Task<LockUnavailableException?> ReleaseLeasesAsync()
    {
        _isReleasing = true;
        foreach (var chunk in _invalidatedLeases.Chunk(MaxConcurrentReleases))
        {
            try
            {
                await Task.WhenAll(chunk.Select(lease => lease.RevokeAsync())).ConfigureAwait(false);
            }
            catch (LockUnavailableException failure)
            {
                // Redis is unavailable. The remaining locks are freed after the session's TTL at the latest.
                return failure;
            }
        }

        return null;
    }
}
