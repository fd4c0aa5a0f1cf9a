using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Testing.Elections;
using RedisLocking.Testing.Leases;
using RedisLocking.Testing.Locks;

namespace RedisLocking.Testing.Sessions;

/// <summary>Wraps a session of the in-memory provider. Faults apply to its locks as they do to any other lock.</summary>
/// <param name="inner">The session in the in-memory provider.</param>
/// <param name="provider">The in-memory provider.</param>
/// <param name="store">The shared state of this <see cref="TestLocks"/>.</param>
internal sealed class TestSession(ILockSession inner, InMemoryLockProvider provider, TestStore store) : ILockSession
{
    private readonly Lock _gate = new();
    private readonly List<TestLease> _leases = [];
    private bool _isClosed;

    public TimeSpan Ttl => inner.Ttl;

    public CancellationToken Lost => inner.Lost;

    public IDistributedLock Mutex(LockName name) =>
        new TestLock(inner.Mutex(name), provider.Mutex(name), maxHold: null, isSemaphore: false, store, TrackLease) { Session = this };

    public IElection Election(LockName name)
    {
        _ = inner.Election(name); // Throws if the session is closed.
        return new TestElection(name, () => inner.Election(name), maxHold: null, store, TrackLease);
    }

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = MultiLockParts.Flatten<TestLock, TestSession>(locks, this, IsLockOfSession);
        var innerMultiLock = inner.AllOf([.. parts.Select(part => part.Inner)]);
        return parts is [var only] ? only : new TestMultiLock(parts, innerMultiLock, store);
    }

    public async ValueTask<bool> CloseAsync()
    {
        TestLease[] leases;
        lock (_gate)
        {
            _isClosed = true;
            leases = [.. _leases];
            _leases.Clear();
        }

        // Invalidate all leases and notify their holders before any lock is released.
        foreach (var lease in leases)
            lease.Close();
        try
        {
            // If one lock has an outage, the call fails after the other locks are released.
            await Task.WhenAll(leases.Select(lease => lease.RevokeAsync())).ConfigureAwait(false);
        }
        finally
        {
            await inner.CloseAsync().ConfigureAwait(false);
        }

        return true;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await CloseAsync().ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // Disposing never throws, as with a lease.
        }
    }

    private static bool IsLockOfSession(TestLock testLock, TestSession session) => ReferenceEquals(testLock.Session, session);

    private void TrackLease(TestLease lease)
    {
        lock (_gate)
        {
            _leases.RemoveAll(existing => !existing.IsLive);
            if (!_isClosed)
            {
                _leases.Add(lease);
                return;
            }
        }

        // The session was closed while the lock was being acquired, so revoke the lease immediately.
        lease.Close();
        _ = lease.RevokeAsync();
    }
}
