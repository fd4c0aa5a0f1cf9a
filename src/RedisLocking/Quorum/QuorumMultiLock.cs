using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Quorum;

/// <summary>Acquires multiple locks on a quorum, one at a time in the order of their names.</summary>
internal sealed class QuorumMultiLock(RedisLock[] locks, TimeProvider time) : MultiLock(locks, time)
{
    protected override ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken) => AcquireInOrderAsync(cancellationToken);
}
