using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

internal sealed partial class InMemoryLockTable
{
    /// <summary>The open sessions, each with the action to call when the provider is closed.</summary>
    private readonly Dictionary<string, Action> _sessions = new(StringComparer.Ordinal);

    /// <summary>Opens a session, so that locks can be acquired in it.</summary>
    /// <param name="session">The ID of the session.</param>
    /// <param name="onProviderClosed">Called once if the provider is closed before the session.</param>
    public void OpenSession(string session, Action onProviderClosed)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            _sessions.Add(session, onProviderClosed);
        }
    }

    /// <summary>
    /// Closes a session, so that its waits fail and it can't acquire more locks. Returns its leases, which the caller must release.
    /// </summary>
    public IReadOnlyList<InMemoryLease> CloseSession(string session)
    {
        List<InMemoryLease> leases;
        List<LockWaiter> waiters;
        lock (_gate)
        {
            _sessions.Remove(session);

            // This searches all locks. Sessions are rarely closed, and a list for each session would make every lease larger.
            leases = _held.Values
                .SelectMany(held => held.Holders)
                .OfType<InMemoryLease>()
                .Where(lease => lease.Terms.Session == session)
                .ToList();
            waiters = _held.Values
                .SelectMany(held => held.Waiters)
                .Where(waiter => waiter.Terms.Session == session)
                .ToList();
            foreach (var waiter in waiters)
                waiter.TryLeave_NeedsGate();
        }

        foreach (var waiter in waiters)
            waiter.Fail(SessionErrors.CreateClosedException());
        return leases;
    }

    private void ThrowIfSessionClosed_NeedsGate(string? session)
    {
        if (session is not null && !_isClosed && !_sessions.ContainsKey(session))
            throw SessionErrors.CreateClosedException();
    }
}
