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
}
