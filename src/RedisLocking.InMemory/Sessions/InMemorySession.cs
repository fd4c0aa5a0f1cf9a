using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Core.Threads;
using RedisLocking.Elections;
using RedisLocking.Leases;

namespace RedisLocking.Sessions;

/// <summary>Represents an in-memory session. It needs no renewal, and only groups leases that are closed together.</summary>
internal sealed class InMemorySession : ILockSession, ILifetimeOwner
{
    private readonly string _id = SessionIds.Create();
    private readonly CancellationTokenSource _lost = new();
    private readonly LeaseTerms _terms;
    private readonly InMemoryLockTable _table;
    private Action? _endCallbacks;
    private volatile bool _isClosed;

    public InMemorySession(TimeSpan ttl, InMemoryLockTable table)
    {
        _terms = new LeaseTerms(ttl, MaxHold: null, Session: _id);
        _table = table;
        table.OpenSession(_id, OnProviderClosed);
    }

    public bool HasEnded => _isClosed || _lost.IsCancellationRequested;

    public void RegisterEndCallback(Action action) => LifetimeCallbacks.Add(ref _endCallbacks, action);

    public TimeSpan Ttl => _terms.Ttl;

    public CancellationToken Lost => _lost.Token;

    public IDistributedLock Mutex(LockName name) => CreateLock(name, LockRequest.Mutex);

    public IElection Election(LockName name) => new InMemoryElection(CreateLock(name, LockRequest.Leader), _table);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = MultiLockParts.Flatten<InMemoryLock, InMemorySession>(
            locks, this, static (part, session) => part.BelongsTo(session._table) && part.Terms.Session == session._id);
        ThrowIfClosed();
        return parts is [var only] ? only : new InMemoryMultiLock(parts, _table);
    }

    public async ValueTask<bool> CloseAsync()
    {
        _isClosed = true;
        var leases = _table.CloseSession(_id);

        // Invalidate all leases before any of their locks passes to a waiter.
        foreach (var lease in leases)
            lease.Close();
        foreach (var lease in leases)
            await lease.RevokeAsync().ConfigureAwait(false);
        _endCallbacks?.Invoke();
        return true;
    }

    public async ValueTask DisposeAsync() => await CloseAsync().ConfigureAwait(false);

    private void OnProviderClosed()
    {
        LossThreads.Cancel(_lost);
        _endCallbacks?.Invoke();
    }

    private InMemoryLock CreateLock(LockName name, LockRequest request)
    {
        ArgumentNullException.ThrowIfNull(name);
        ThrowIfClosed();
        return new InMemoryLock(name, request, _terms, _table);
    }

    private void ThrowIfClosed()
    {
        ObjectDisposedException.ThrowIf(_table.IsClosed, typeof(InMemoryLockProvider));
        if (_isClosed)
            throw SessionErrors.CreateClosedException();
    }
}
