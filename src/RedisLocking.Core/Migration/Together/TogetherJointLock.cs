using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Several locks, each taken in both libraries before the next one. See <see cref="TogetherProvider"/> for the order.</summary>
internal sealed class TogetherJointLock(TogetherLock[] locks, TimeProvider time) : JointLock(locks, time)
{
    protected override ValueTask<JointAttempt> TakeAllAsync(CancellationToken cancellationToken) => TakeInOrderAsync(cancellationToken);
}
