using System.Collections.Concurrent;
using RedisLocking.Contention;
using RedisLocking.MultiLocks;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>The sessions of a provider.</summary>
internal sealed class RedisSessions
{
    private readonly ConcurrentDictionary<RedisSession, bool> _open = [];
    private readonly LockScripts _scripts;
    private readonly LockStore _ofSessions;
    private readonly ScriptRunner _runner;
    private readonly ContentionServices _services;
    private readonly RedisScript _joint;
    private readonly RedisScript _plainJoint;
    private volatile bool _closed;

    /// <param name="mutexes">The store of mutexes, which also holds the sessions' own keys.</param>
    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    /// <param name="runner">Sends the scripts.</param>
    /// <param name="services">The services that all kinds of locks share.</param>
    public RedisSessions(LockStore mutexes, TimeSpan? holdOff, ScriptRunner runner, ContentionServices services)
    {
        _ofSessions = mutexes;
        _scripts = SessionScripts.For(holdOff);
        _joint = SessionScripts.JointFor(holdOff);
        _plainJoint = JointScripts.For(holdOff);
        _runner = runner;
        _services = services;

        // A server that was promoted or restarted may have lost a lock but kept its session, and the lock's next renewal
        // may be far away.
        runner.Connection.WhenRestored(() => ThreadPool.UnsafeQueueUserWorkItem(static sessions => sessions.LookSoon(), this, preferLocal: false));
        runner.Connection.Cluster.OnGainedSlots = () => ThreadPool.UnsafeQueueUserWorkItem(static sessions => sessions.EndThoseWithoutSlots(), this, preferLocal: false);
    }

    /// <summary>Returns what creates the candidates of a session. Call it once for each session, because its candidates share one kind of lock.</summary>
    public required Func<RedisSession, Func<LockName, IElection>> ElectionsOf { get; init; }

    /// <summary>Whether the server is known to have hash slots.</summary>
    public bool HasSlots => _runner.Connection.Cluster.IsKnownToBeCluster;

    /// <exception cref="LockUnavailableException">Redis did not answer.</exception>
    public async ValueTask<ILockSession> OpenAsync(TimeSpan ttl, CancellationToken cancellationToken)
    {
        var id = _services.Ids.NextSession();
        try
        {
            await _runner.OpenAsync(_services.Host.Clock.Now + _ofSessions.OperationDeadline).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            var layout = _runner.IsCluster() ? SessionLayout.WithSlots(id, ttl, _runner.Keys) : SessionLayout.WithoutSlots(id, ttl, _runner.Keys);
            return await OpenAsync(new RedisSession(layout, ttl, _runner.Keys, _ofSessions, _services, this), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is StoreFailure or LockUnavailableException)
        {
            throw new LockUnavailableException(_runner.Keys.OfSession(id).Name, $"No session could be opened: {(failure.InnerException as StoreFailure ?? failure).Message}.", failure);
        }
    }

    /// <summary>The store for the leases of a session's mutexes.</summary>
    public LockStore StoreOfLeases(SessionLayout layout) =>
        layout.CheckedKey is { } key ? new LockStore(_scripts, _runner, _services.Host, _ofSessions.OperationDeadline, key) : _ofSessions;

    /// <summary>Creates what takes several locks of a session at once.</summary>
    public JointCalls NewJointCalls(SessionLayout layout, LockTable table) =>
        new(layout.HasSlots ? _plainJoint : _joint, _runner, table, _services.Host, _ofSessions.OperationDeadline, layout.CheckedKey);

    /// <summary>The provider is closing. Sessions get no more locks.</summary>
    public void Close()
    {
        _closed = true;
        foreach (var session in _open.Keys)
            session.CloseTable();
    }

    /// <summary>Completes when no call of any session is in progress. Call it after <see cref="Close"/>.</summary>
    public Task EmptiedAsync() => Task.WhenAll(_open.Keys.Select(session => session.EmptiedAsync()));

    private void LookSoon()
    {
        foreach (var session in _open.Keys)
            session.LookSoon();
    }

    private void EndThoseWithoutSlots()
    {
        foreach (var session in _open.Keys)
            session.EndIfServerHasGotSlots();
    }

    /// <summary>A session has ended. Possibly called twice.</summary>
    public void Forget(RedisSession session)
    {
        // While the provider is closing, it still has to wait for the session's calls.
        if (!_closed)
            _open.TryRemove(session, out _);
    }

    private async Task<RedisSession> OpenAsync(RedisSession session, CancellationToken cancellationToken)
    {
        _open[session] = true;
        try
        {
            if (_closed)
                session.CloseTable();
            await session.OpenAsync(cancellationToken).ConfigureAwait(false);
            return session;
        }
        catch
        {
            Forget(session);
            throw;
        }
    }
}
