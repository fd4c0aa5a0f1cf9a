using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Contention;

/// <summary>Acquires multiple locks of one table atomically, under the table's gate.</summary>
internal sealed class InMemoryJointLock(InMemoryLock[] locks, LockTable table) : JointLock(locks, table.Time)
{
    protected override ValueTask<JointAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            return new ValueTask<JointAttempt>(table.TryAcquireAll(locks));
        }
        catch (LockUnavailableException mixedKinds)
        {
            return ValueTask.FromException<JointAttempt>(mixedKinds);
        }
    }
}
