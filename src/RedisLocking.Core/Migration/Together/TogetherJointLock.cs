using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Acquires multiple locks one at a time, each in both libraries. <see cref="TogetherProvider"/> explains the order.</summary>
internal sealed class TogetherJointLock(TogetherLock[] locks, TimeProvider time) : JointLock(locks, time)
{
    protected override ValueTask<JointAttempt> TryAcquireAllAsync(CancellationToken cancellationToken) => AcquireInOrderAsync(cancellationToken);
}
