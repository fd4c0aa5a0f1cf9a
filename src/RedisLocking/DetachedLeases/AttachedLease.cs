using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// Represents a detached lease that this process renews. It keeps the ID and fencing token of its handle, and detaching it returns the same handle.
/// </summary>
internal sealed class AttachedLease(RedisDetachedLease detached, LockEntry entry) : RedisLease(entry, detached.FencingToken, leaseIndex: 0)
{
    // The release must be awaited, because the handle could otherwise renew or hold the lease again while the release is in flight.
    public override bool ReleasesInBackground => false;

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        DetachedTtl.ThrowIfDifferent(ttl, Entry.Ttl);

        // Renew first, so that the handle gets the full TTL.
        var isRenewed = await detached.RenewAsync().ConfigureAwait(false);
        if (!isRenewed)
            throw LossCause.Rejected.ToException(Name);

        return new Detachment(detached.Grant, detached);
    }
}
