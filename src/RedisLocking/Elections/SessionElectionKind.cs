using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Sessions;

namespace RedisLocking.Elections;

/// <summary>
/// Represents an election whose leaderships are tied to a session. In Redis, they're regular leaderships with separate keys and renewals, so they're
/// compatible with library versions that don't support elections in sessions.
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

    private sealed class SessionLeadership(ElectionKind kind, Hold hold, FencingToken token, Action<RedisLease> onLost)
        : RedisLeadership(kind, hold, token)
    {
        protected override void OnEnded(bool lost)
        {
            base.OnEnded(lost);
            if (lost)
                onLost(this);
        }
    }
}
