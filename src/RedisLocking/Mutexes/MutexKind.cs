using RedisLocking.Acquisition;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Mutexes;

/// <summary>Represents the mutex lock type, which is <c>SET NX PX</c> with a fencing token.</summary>
internal class MutexKind(LockStore store, AcquisitionServices services, string idSuffix = "", string name = LockKinds.Mutex)
    : ScriptedKind(name, idSuffix, store, services)
{
    /// <summary>The suffix that is appended to the ID in the lock's value if another process is waiting or the lock is pinned.</summary>
    private const string Mark = "+";

    /// <summary>
    /// Gets whether a free lock can be acquired as a detached lease in a single call. The script appends the fencing token to the end of the lease
    /// ID, so the lock type must not have an ID suffix. The value is also false with <see cref="RedisLockOptions.ReplicaAcks"/>, because waiting
    /// for replicas requires a second call.
    /// </summary>
    public override bool CanAcquireDetached => Acks is null && DetachedSuffix.Length == 0;

    public override async Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl)
    {
        RedisValue[] arguments = [leaseId, LeaseClock.ToMilliseconds(ttl)];
        var reply = await ScriptStore.RunIdempotentAsync(MutexScripts.Pin, _ => [keys.LockBytes], arguments).ConfigureAwait(false);
        return (long)reply == 1;
    }

    public override Condition GetPinCondition(LockKeys keys, string leaseId) => Condition.StringEqual(keys.LockBytes, leaseId + Mark);
}
