using RedisLocking.Contention;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>A lock that several callers can hold at once: a reader's or writer's lock, or a semaphore.</summary>
internal class PermitKind(string name, string idSuffix, LockStore store, ContentionServices services) : ScriptedKind(name, idSuffix, store, services)
{
    public override bool IsSharedInProcess => false;

    /// <summary>Without a budget, each caller has its own place in Redis, so the order over all processes is that of arrival.</summary>
    public override bool HasPermitQueue => LocalPassBudget > TimeSpan.Zero;

    /// <summary>Checks whether Redis still has the lease, and renews it.</summary>
    public override async Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        (await Store.ExtendAsync(keys, leaseId, ttl, tokens: 1, Host.Clock.Now + Store.OperationDeadline).ConfigureAwait(false)).IsHeld;

    /// <summary>Whether the lease id belongs to such a lock.</summary>
    public static bool IsOne(string leaseId) => KindSuffix.TypeOf(leaseId) is LockType.ReadWrite or LockType.Semaphore;
}
