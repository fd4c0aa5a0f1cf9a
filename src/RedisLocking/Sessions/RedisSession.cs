using System.Collections.Concurrent;
using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.MultiLocks;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>
/// A session in Redis. It has a lease of its own key, and its own table for its locks, so that none of them
/// passes to a waiter outside the session.
/// </summary>
/// <remarks>
/// When a session ends, its own hold ends, the leases in its table are ended, and the table is closed. A lock that is granted
/// at the same time is also covered. It may find no waiter and be given back, it may find that the session has ended when it
/// gets its lease, or it is found in the table.
/// </remarks>
internal sealed class RedisSession : ILockSession
{
    // This many releases complete well within the timeout of a call.
    private const int MostReleasesAtOnce = 4096;

    private const string Over = "its session has ended";

    private readonly SessionLayout _layout;
    private readonly KeySpace _keys;
    private readonly ContentionServices _services;
    private readonly RedisSessions _sessions;
    private readonly SessionKind _kind;
    private readonly LockTable _table;

    /// <summary>Leases that ended with the session and may not have been released.</summary>
    private readonly ConcurrentQueue<RedisLease> _ended = [];
    private readonly JointCalls _joint;
    private readonly Lazy<Task<bool>> _closing;
    private volatile RedisLease _lease = null!;
    private SessionMutexKind _mutex = null!;
    private Func<LockName, IElection> _newElection = null!;
    private volatile Task _lossReported = Task.CompletedTask;
    private volatile bool _isClosed;
    private volatile bool _isReleasing;

    /// <param name="layout">How the session is kept in Redis.</param>
    /// <param name="ttl">The TTL of the session.</param>
    /// <param name="keys">The key names.</param>
    /// <param name="ofSessions">The store for the session's own lease.</param>
    /// <param name="services">The services that all kinds of locks share.</param>
    /// <param name="sessions">The sessions of the provider.</param>
    public RedisSession(SessionLayout layout, TimeSpan ttl, KeySpace keys, LockStore ofSessions, ContentionServices services, RedisSessions sessions)
    {
        _layout = layout;
        _keys = keys;
        _services = services;
        _sessions = sessions;
        _kind = new SessionKind(ofSessions, services, OnLost);
        _table = new LockTable(services);
        _joint = sessions.NewJointCalls(layout, _table);
        _closing = new Lazy<Task<bool>>(CloseOnceAsync);
        Ttl = ttl;
    }

    public TimeSpan Ttl { get; }

    public CancellationToken Lost => _lease.Lost;

    /// <summary>The lease of the session's own key.</summary>
    public RedisLease Lease => _lease;

    /// <summary>What stands for the session in other hash slots. Null on a server without slots.</summary>
    public SlotLeases? SlotLeases { get; private set; }

    // If the provider is closing, the locks end like those without a session.
    private bool IsProviderClosing => Hold.Host.IsClosing;

    /// <summary>The session's own hold.</summary>
    public Hold Hold => _lease.Hold;

    /// <summary>Opens the session. Called once, before anything else.</summary>
    /// <exception cref="LockUnavailableException">Redis did not answer. If the session was created, it is removed.</exception>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        var terms = new LeaseTerms(Ttl, MaxHold: null);
        _lease = (RedisLease)(await _table.AcquireAsync(_kind, _layout.Keys, terms, TimeSpan.Zero, OnConflict.Throw, cancellationToken).ConfigureAwait(false))!;
        var store = _sessions.StoreOfLeases(_layout);
        _mutex = new SessionMutexKind(LockKinds.Mutex, _layout.IdSuffix, Hold, store, _services, OnLeaseLost);
        SlotLeases = _layout.HasSlots ? new SlotLeases(this, _table, _keys, store, _services) : null;
        _newElection = _sessions.ElectionsOf(this);
    }

    public IDistributedLock Mutex(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        ThrowIfClosed();
        return new SessionLock(this, _mutex, _keys.Of(name), _layout.LeaseTerms, _table);
    }

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = JointParts.Of<RedisLock, LockTable>(locks, _table, static (part, table) => part.IsOf(table));
        ThrowIfClosed();
        return parts is [var only] ? only : new SessionJointLock(this, parts, _joint);
    }

    public IElection Election(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        ThrowIfClosed();
        return _newElection(name);
    }

    /// <summary>A lock of another kind that ends with the session. Its leases have keys of their own, which Redis deletes after the TTL.</summary>
    public RedisLock LockOf(LockKind kind, LockName name) => new SessionLock(this, kind, _keys.Of(name), new LeaseTerms(Ttl, MaxHold: null), _table);

    /// <summary>Called for a lost lease. If it was lost with the session or the provider, Redis may still have it, and closing the session releases it.</summary>
    public void OnLeaseLost(RedisLease lease)
    {
        // Redis may give this lock away now, and the session's Lost must fire before that.
        if (lease.Hold.Loss == LossCause.Expired)
            Hold.Expire();
        if (lease.Hold.Loss != LossCause.Session && lease.Hold.Loss != LossCause.Shutdown)
            return;
        _ended.Enqueue(lease);

        // The holder may have closed the session as soon as it learned of the loss, and before the lease was in the queue.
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

    /// <summary>Throws if the session has ended, with the reason.</summary>
    /// <param name="name">The requested lock.</param>
    /// <param name="innerException">The exception that revealed the end, if there is one.</param>
    public void ThrowIfOver(LockName name, Exception? innerException = null)
    {
        // Read first, because closing also ends the hold. A close between the two checks would look like a loss.
        var isOver = Hold.IsOver;
        ThrowIfClosed();
        if (isOver)
            throw SessionText.Lost(name, Hold.Loss.Why, innerException);
    }

    /// <summary>A lock could not be acquired. Throws if the end of the session is the reason.</summary>
    public void ThrowIfOverAfter(LockName name, Exception failure)
    {
        if (failure.InnerException is StoreFailure { IsSessionOver: true })
            Hold.Refuse();
        EndIfServerHasGotSlots();
        if (!IsProviderClosing)
            ThrowIfOver(name, failure);
    }

    /// <summary>Checks soon whether Redis still has the session and all of its leases.</summary>
    public void LookSoon()
    {
        if (_lease is null)
            return; // The session is still being opened.
        Hold.RenewSoon();
        foreach (var hold in HoldsOfLocks())
            hold.RenewSoon();
    }

    /// <summary>Scripts can no longer read the key of such a session, so its locks would not be free after a crash.</summary>
    public void EndIfServerHasGotSlots()
    {
        if (_lease is not null && !_layout.HasSlots && _sessions.HasSlots)
            LostHolds.Signal([Hold], LossCause.Slots).Report();
    }

    /// <summary>The provider is closing: all waits end, and new calls are refused.</summary>
    public void CloseTable() => _table.Close();

    /// <summary>Completes when no call of this session is in progress. Call it after <see cref="CloseTable"/>.</summary>
    public Task EmptiedAsync() => _table.EmptiedAsync();

    // The provider logs a failed release and retries it.
    private static async Task RevokeInBackgroundAsync(RedisLease lease) => await lease.RevokeAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // The table also has the hold of the session itself.
    private IEnumerable<Hold> HoldsOfLocks() => _table.Holds().Where(hold => hold != Hold);

    private void ThrowIfClosed()
    {
        if (_isClosed)
            throw SessionText.Closed();
        ObjectDisposedException.ThrowIf(IsProviderClosing, typeof(ILockProvider));
    }

    private void OnLost(RedisLease lease)
    {
        _lease = lease; // The lease may be lost before OpenAsync has stored it.
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lossReported = reported.Task;
        var lost = LostHolds.Signal(HoldsOfLocks(), cause: null);

        // Not on the current thread, because reporting 100,000 leases would delay other timers or answers.
        _ = Task.Run(
            () =>
            {
                _table.Close(Over);
                lost.Report();
                _sessions.Forget(this);
                reported.SetResult();
            },
            CancellationToken.None);
    }

    private async Task<bool> CloseOnceAsync()
    {
        // The caller may hold a lock or must not be delayed.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _table.Close(Over);

        // The holders are told first. Then Redis ends the session. Without slots, that frees its locks, even if their releases fail.
        CloseLeases();
        var answer = _lease.ReleaseAsync();

        // Again, for leases that were granted just before the table was closed.
        CloseLeases();
        _sessions.Forget(this);
        await _lossReported.ConfigureAwait(false);
        var failure = await ReleaseLeasesAsync().ConfigureAwait(false);
        await _services.Host.Background.WaitForAllAsync().ConfigureAwait(false);
        var hasLasted = await answer.ConfigureAwait(false);
        return failure is null || !_layout.HasSlots ? hasLasted : throw new LockUnavailableException(_lease.Name, $"Not all locks of the session could be released. {failure.Message}", failure);
    }

    private void CloseLeases()
    {
        foreach (var lease in LockLease.SignalAll(HoldsOfLocks().Select(hold => hold.Lease!), lost: false))
        {
            lease.ReportEnd();
            _ended.Enqueue(lease);
        }
    }

    /// <summary>Returns a failure if a release was not answered.</summary>
    private async Task<LockUnavailableException?> ReleaseLeasesAsync()
    {
        _isReleasing = true;
        foreach (var some in _ended.Chunk(MostReleasesAtOnce))
        {
            try
            {
                await Task.WhenAll(some.Select(lease => lease.RevokeAsync())).ConfigureAwait(false);
            }
            catch (LockUnavailableException failure)
            {
                // Redis does not answer. The remaining locks are free after the TTL of the session at the latest.
                return failure;
            }
        }

        return null;
    }
}
