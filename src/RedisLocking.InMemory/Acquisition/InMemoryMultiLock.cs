using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Acquisition;

/// <summary>Acquires multiple locks of one table atomically, under the table's gate.</summary>
internal sealed class InMemoryMultiLock(InMemoryLock[] locks, InMemoryLockTable table) : MultiLock(locks, table.Time)
{
    protected override ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            return new ValueTask<MultiLockAttempt>(table.TryAcquireAll(locks));
        }
        catch (LockUnavailableException lockTypeMismatch)
        {
            return ValueTask.FromException<MultiLockAttempt>(lockTypeMismatch);
        }
    }
}
