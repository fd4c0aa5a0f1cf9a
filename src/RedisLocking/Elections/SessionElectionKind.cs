using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Sessions;

namespace RedisLocking.Elections;

/// <summary>
/// Represents an election whose leaderships are tied to a session. In Redis, they're regular leaderships with separate keys and renewals.
/// </summary>
internal sealed class SessionElectionKind(RedisSession session, LockStore store, AcquisitionServices services) : ElectionKind(store, services)
{
    public override LockEntry? Session => session.Entry;

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass)
    {
        entry.MarkPinned();
        return new SessionLeadership(this, entry, token, session.OnLeaseLost);
    }

    public override Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) => throw SessionErrors.CreateNotDetachableException(entry.Keys.Name);

    private sealed class SessionLeadership(ElectionKind kind, LockEntry entry, FencingToken token, Action<RedisLease> onLost)
        : RedisLeadership(kind, entry, token)
    {
        protected override void OnEnded(bool lost)
        {
            base.OnEnded(lost);
            if (lost)
                onLost(this);
        }
    }
}
