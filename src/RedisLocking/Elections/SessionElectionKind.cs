using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Sessions;

namespace RedisLocking.Elections;

/// <summary>
/// An election whose leaderships end with a session. In Redis they are ordinary leaderships, with keys and renewals of their
/// own, so processes of the first release understand them.
/// </summary>
internal sealed class SessionElectionKind(RedisSession session, LockStore store, ContentionServices services) : ElectionKind(store, services)
{
    public override Hold? Session => session.Hold;

    public override RedisLease NewLease(Hold hold, FencingToken token, int pass)
    {
        hold.MarkPinned();
        return new SessionLeadership(this, hold, token, session.OnLeaseLost);
    }

    public override Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl) => throw SessionText.NotDetachable(hold.Keys.Name);

    private sealed class SessionLeadership(ElectionKind kind, Hold hold, FencingToken token, Action<RedisLease> onLost) : RedisLeadership(kind, hold, token)
    {
        protected override void OnEnded(bool lost)
        {
            base.OnEnded(lost);
            if (lost)
                onLost(this);
        }
    }
}
