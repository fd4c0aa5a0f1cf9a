using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Represents a lock type whose operations are all scripts on a single Redis server or Cluster.</summary>
internal abstract class ScriptedKind(string name, string idSuffix, LockStore store, AcquisitionServices services)
    : LockKind(name, idSuffix, store, services)
{
    /// <summary>Gets the store, including the operations that a quorum doesn't support.</summary>
    public LockStore ScriptStore => store;

    /// <inheritdoc cref="LeaseDetacher.AcquireAsync"/>
    public Task<Detachment?> AcquireDetachedAsync(LockKeys keys, LeaseTerms terms) => Services.Detacher!.AcquireAsync(this, keys, terms);

    public override Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) => Services.Detacher!.DetachAsync(this, entry, ttl);

    /// <summary>
    /// Rejects a reply about a detached lease if it has waited for a thread beyond its deadline and for much of the TTL. No timer watches such a lease, so
    /// the caller would otherwise rely on time that it no longer has.
    /// </summary>
    /// <exception cref="StoreFailure">The reply is too old.</exception>
    public void ThrowIfStale(TimeSpan sentAt, TimeSpan ttl)
    {
        if (!IsPastDeadline(sentAt) || Host.Clock.Now - sentAt <= ttl / 2)
            return;

        var reason = $"the reply took longer than half of the TTL of {ttl.TotalMilliseconds:0} ms";
        throw new StoreFailure(reason, mayHaveRun: true, innerException: null) { MayBeLocal = true };
    }
}
