using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Represents a mutex that a majority of independent Redis servers must grant.</summary>
internal sealed class QuorumKind(QuorumStore store, AcquisitionServices services) : LockKind(LockKinds.Mutex, idSuffix: "", store, services)
{
    public override Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        throw new NotSupportedException(
            "A Redis transaction cannot depend on a lease from a quorum. Instead, check the lease's fencing token in the resource that the lock protects.");

    public override Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) =>
        throw new NotSupportedException("A lease from a quorum cannot be detached. For detached leases, use a provider without a quorum.");
}
