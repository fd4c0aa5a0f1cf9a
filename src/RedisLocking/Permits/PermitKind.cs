using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>Represents a lock type that multiple callers can hold concurrently: a reader-writer lock or a semaphore.</summary>
internal class PermitKind(string name, string idSuffix, LockStore store, AcquisitionServices services) : ScriptedKind(name, idSuffix, store, services)
{
    public override bool IsSharedInProcess => false;

    /// <summary>
    /// Gets whether the waiters in this process share a local queue, so that a holder can pass its permit directly to the next one. Otherwise, each
    /// caller has its own queue entry in Redis, and callers are served in arrival order across all processes.
    /// </summary>
    public override bool HasPermitQueue => LocalPassBudget > TimeSpan.Zero;

    /// <summary>Checks whether Redis still has the lease, and renews it.</summary>
    public override async Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl)
    {
        var deadline = Host.Clock.Now + Store.OperationDeadline;
        var reply = await Store.ExtendAsync(keys, leaseId, ttl, tokens: 1, deadline).ConfigureAwait(false);
        return reply.IsHeld;
    }

    /// <summary>Returns whether the lease ID belongs to a reader-writer lock or a semaphore.</summary>
    public static bool IsPermitId(string leaseId) => KindSuffix.GetLockType(leaseId) is LockType.ReadWrite or LockType.Semaphore;
}
