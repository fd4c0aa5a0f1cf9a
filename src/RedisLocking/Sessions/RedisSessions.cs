using System.Collections.Concurrent;
using RedisLocking.Acquisition;
using RedisLocking.MultiLocks;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>Opens and tracks the sessions of a provider.</summary>
internal sealed class RedisSessions
{
    private readonly ConcurrentDictionary<RedisSession, bool> _openSessions = [];
    private readonly LockScripts _sessionMutexScripts;
    private readonly LockStore _sessionStore;
    private readonly ScriptRunner _runner;
    private readonly AcquisitionServices _services;
    private readonly ServerScript _sessionMultiLockScript;
    private readonly ServerScript _plainMultiLockScript;
    private volatile bool _closed;

    /// <summary>Initializes a new instance of the <see cref="RedisSessions"/> class.</summary>
    /// <param name="mutexes">The store for mutexes, which also stores the sessions' keys.</param>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    /// <param name="runner">Sends the scripts.</param>
    /// <param name="services">The services that all lock types share.</param>
    public RedisSessions(LockStore mutexes, TimeSpan? holdOff, ScriptRunner runner, AcquisitionServices services)
    {
        _sessionStore = mutexes;
        _sessionMutexScripts = SessionScripts.For(holdOff);
        _sessionMultiLockScript = SessionScripts.GetMultiLockScript(holdOff);
        _plainMultiLockScript = MultiLockScripts.For(holdOff);
        _runner = runner;
        _services = services;

        // A server that was promoted or restarted might have lost a lock but kept its session, and the lock's next renewal might be
        // far in the future. Therefore, renew everything as soon as the connection is restored.
        runner.Connection.WhenRestored(() => RunOnThreadPool(static sessions => sessions.RenewSoon()));
        runner.Connection.Cluster.OnGainedSlots = () => RunOnThreadPool(static sessions => sessions.OnSlotsEnabled());
    }

    /// <summary>
    /// Gets a function that creates the election factory for a session. It must be called only once per session, because the session's candidates
    /// must share one <see cref="LockKind"/>.
    /// </summary>
    public required Func<RedisSession, Func<LockName, IElection>> CreateElectionFactory { get; init; }

    /// <summary>Gets a value indicating whether the server is known to have hash slots.</summary>
    public bool HasSlots => _runner.Connection.Cluster.IsKnownToBeCluster;

    /// <summary>Opens a new session.</summary>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public async ValueTask<ILockSession> OpenAsync(TimeSpan ttl, CancellationToken cancellationToken)
    {
        var id = _services.Ids.CreateSessionId();
        try
        {
            var deadline = _services.Host.Clock.Now + _sessionStore.OperationDeadline;
            await _runner.OpenAsync(deadline).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            var layout = _runner.IsCluster() ? SessionLayout.WithSlots(id, ttl, _runner.Keys) : SessionLayout.WithoutSlots(id, ttl, _runner.Keys);
            var session = new RedisSession(layout, ttl, _runner.Keys, _sessionStore, _services, this);
            return await OpenAsync(session, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is StoreFailure or LockUnavailableException or LockConflictException)
        {
            // The session's key is unique, so a conflict means that a lost attempt reached Redis just before its retry.
            var cause = failure.InnerException as StoreFailure ?? failure;
            throw new LockUnavailableException(_runner.Keys.ForSession(id).Name, $"No session could be opened: {cause.Message}.", failure);
        }
    }

    /// <summary>Returns the store for the mutexes of a session.</summary>
    public LockStore GetMutexStore(SessionLayout layout)
    {
        if (layout.KeyToCheck is not { } sessionKey)
            return _sessionStore;

        return new LockStore(_sessionMutexScripts, _runner, _services.Host, _sessionStore.OperationDeadline, sessionKey);
    }

    /// <summary>Creates the object that acquires multiple locks of a session in one call.</summary>
    public MultiLockAcquirer CreateMultiLockAcquirer(SessionLayout layout, LockTable table) =>
        new(
            layout.HasSlots ? _plainMultiLockScript : _sessionMultiLockScript,
            _runner,
            table,
            _services.Host,
            _sessionStore.OperationDeadline,
            layout.KeyToCheck);

    /// <summary>Prevents all sessions from acquiring more locks, because the provider is being disposed.</summary>
    public void Close()
    {
        _closed = true;
        foreach (var session in _openSessions.Keys)
            session.CloseTable();
    }

    /// <summary>Returns a task that completes when no session has a pending call. <see cref="Close"/> must be called first.</summary>
    public Task WaitUntilEmptyAsync() => Task.WhenAll(_openSessions.Keys.Select(session => session.WaitUntilEmptyAsync()));

    private void RunOnThreadPool(Action<RedisSessions> action) => ThreadPool.UnsafeQueueUserWorkItem(action, this, preferLocal: false);

    private void RenewSoon()
    {
        foreach (var session in _openSessions.Keys)
            session.RenewSoon();
    }

    private void OnSlotsEnabled()
    {
        foreach (var session in _openSessions.Keys)
            session.LoseIfSlotsEnabled();
    }

    /// <summary>Stops tracking a session that was closed or lost. This method can be called twice for a session.</summary>
    public void Remove(RedisSession session)
    {
        // While the provider is being disposed, keep tracking the session, because the provider still has to wait for its calls.
        if (!_closed)
            _openSessions.TryRemove(session, out _);
    }

    private async Task<RedisSession> OpenAsync(RedisSession session, CancellationToken cancellationToken)
    {
        _openSessions[session] = true;
        try
        {
            if (_closed)
                session.CloseTable();
            await session.OpenAsync(cancellationToken).ConfigureAwait(false);
            return session;
        }
        catch
        {
            Remove(session);
            throw;
        }
    }
}
