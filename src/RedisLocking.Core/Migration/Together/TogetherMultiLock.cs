using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Acquires multiple locks one at a time, each in both libraries. <see cref="TogetherProvider"/> explains the order.</summary>
internal sealed class TogetherMultiLock(TogetherLock[] locks, TimeProvider time) : MultiLock(locks, time)
{
    protected override ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken) => AcquireInOrderAsync(cancellationToken);
}
