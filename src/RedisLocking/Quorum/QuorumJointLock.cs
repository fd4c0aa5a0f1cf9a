using RedisLocking.Contention;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Quorum;

/// <summary>Takes several locks on a quorum, one after the other in the order of their names.</summary>
internal sealed class QuorumJointLock(RedisLock[] locks, TimeProvider time) : JointLock(locks, time)
{
    protected override ValueTask<JointAttempt> TakeAllAsync(CancellationToken cancellationToken) => TakeInOrderAsync(cancellationToken);
}
