using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Mutexes;

namespace RedisLocking.Sessions;

/// <summary>Represents a mutex whose leases belong to a session.</summary>
/// <param name="name">The name of the lock type in metrics and spans.</param>
/// <param name="idSuffix">The suffix of its lease IDs.</param>
/// <param name="session">The lock entry of the session.</param>
/// <param name="store">The store for the session's locks.</param>
/// <param name="services">The services that all lock types share.</param>
/// <param name="onLost">Called for each lease that is lost.</param>
internal sealed class SessionMutexKind(
    string name, string idSuffix, LockEntry session, LockStore store, AcquisitionServices services, Action<RedisLease> onLost)
    : MutexKind(store, services, idSuffix, name)
{
    public override LockEntry? Session => session;

    /// <summary>Gets <see langword="false"/>, because a detached lease would outlive the session.</summary>
    public override bool CanAcquireDetached => false;

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new SessionMutexLease(entry, token, pass, onLost);

    public override Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) =>
        throw SessionErrors.CreateNotDetachableException(entry.Keys.Name);

    private sealed class SessionMutexLease(LockEntry entry, FencingToken token, int pass, Action<RedisLease> onLost) : RedisLease(entry, token, pass)
    {
        protected override void OnEnded(bool lost)
        {
            base.OnEnded(lost);
            if (lost)
                onLost(this);
        }
    }
}
