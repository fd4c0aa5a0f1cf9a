using RedisLocking.Contention;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Quorum;

/// <summary>Acquires multiple locks on a quorum, one at a time in the order of their names.</summary>
internal sealed class QuorumJointLock(RedisLock[] locks, TimeProvider time) : JointLock(locks, time)
{
    protected override ValueTask<JointAttempt> TryAcquireAllAsync(CancellationToken cancellationToken) => AcquireInOrderAsync(cancellationToken);
}
