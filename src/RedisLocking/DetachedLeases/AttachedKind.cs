using RedisLocking.Acquisition;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// Represents the lock type of a detached lease that this process renews after a call to <see cref="RedisDetachedLease.HoldAsync"/>. It behaves like
/// the underlying lock type, except that callers don't share a coordinator, because multiple callers can hold the same detached lease concurrently.
/// </summary>
internal sealed class AttachedKind(ScriptedKind inner, RedisDetachedLease detached, AcquisitionServices services)
    : ScriptedKind(inner.Name, inner.DetachedSuffix, inner.ScriptStore, services)
{
    public override bool IsSharedInProcess => false;

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new AttachedLease(detached, entry);

    public override MinHoldEnd? FindMinHoldEnd(RedisLease lease) => detached.MinHoldEnd;

    public override Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) => inner.PinAsync(keys, leaseId, ttl);

    public override Condition? GetPinCondition(LockKeys keys, string leaseId) => inner.GetPinCondition(keys, leaseId);
}
