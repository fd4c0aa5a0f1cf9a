using RedisLocking.Contention;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Represents a mutex that a majority of independent Redis servers must grant.</summary>
internal sealed class QuorumKind(QuorumStore store, ContentionServices services) : LockKind(LockKinds.Mutex, idSuffix: "", store, services)
{
    public override Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        throw new NotSupportedException("A transaction on one Redis server cannot depend on a lease of a quorum. Check its fencing token at the resource.");

    public override Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) =>
        throw new NotSupportedException("A lease of a quorum cannot be detached. Use a provider on one Redis server for detached leases.");
}
