using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Mutexes;

namespace RedisLocking.Sessions;

/// <summary>A mutex whose leases belong to a session.</summary>
/// <param name="name">The name in metrics and spans.</param>
/// <param name="idSuffix">The end of its lease ids.</param>
/// <param name="session">The session's own hold.</param>
/// <param name="store">The store for the session's locks.</param>
/// <param name="services">The services that all kinds of locks share.</param>
/// <param name="onLost">Called for each lease that is lost.</param>
internal sealed class SessionMutexKind(string name, string idSuffix, Hold session, LockStore store, ContentionServices services, Action<RedisLease> onLost)
    : MutexKind(store, services, idSuffix, name)
{
    public override Hold? Session => session;

    public override RedisLease NewLease(Hold hold, FencingToken token, int pass) => new SessionMutexLease(hold, token, pass, onLost);

    public override Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl) =>
        throw SessionText.NotDetachable(hold.Keys.Name);

    private sealed class SessionMutexLease(Hold hold, FencingToken token, int pass, Action<RedisLease> onLost) : RedisLease(hold, token, pass)
    {
        protected override void OnEnded(bool lost)
        {
            base.OnEnded(lost);
            if (lost)
                onLost(this);
        }
    }
}
