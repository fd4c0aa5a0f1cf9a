using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>A detached lease that this process renews. It keeps the id and the token of its handle, and detaching gives it back to the handle.</summary>
internal sealed class AttachedLease(RedisDetachedLease detached, Hold hold) : RedisLease(hold, detached.FencingToken, pass: 0)
{
    // The handle could renew or hold the lease again while its release is on the way.
    public override bool ReleasesInBackground => false;

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        DetachedTtl.ThrowIfGivenAgain(ttl, Hold.Ttl);

        // Renew first, so that the handle gets the full TTL.
        if (await detached.RenewAsync().ConfigureAwait(false))
            return new Detachment(detached.Grant, detached);
        throw new LockLostException(Name, $"The lease of lock '{Name}' is lost: {LossCause.Refused.Why}. Somebody else may hold it now.");
    }
}
