using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.MultiLocks;

/// <summary>Acquires multiple locks in Redis as a single lock: in one script call if possible, and otherwise in name order.</summary>
internal class RedisMultiLock(RedisLock[] locks, MultiLockAcquirer acquirer) : MultiLock(locks, acquirer.Time)
{
    private bool HasPendingCleanup => Array.Exists(locks, static redisLock => !redisLock.PendingCleanup.IsCompleted);

    protected override ValueTask<MultiLockAttempt> AttemptAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        HasPendingCleanup ? AcquireAfterCleanupAsync(wait, onConflict, cancellationToken) : AcquireNowAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        var atomicAttempt = await acquirer.AcquireAllAsync(locks, cancellationToken).ConfigureAwait(false);
        return atomicAttempt ?? await AcquireInOrderAsync(cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<MultiLockAttempt> AcquireNowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (wait == TimeSpan.Zero)
            return TryAcquireAllAsync(cancellationToken);

        return new MultiLockAcquisition(locks, Order, acquirer, wait, onConflict, cancellationToken).RunAsync();
    }

    // Wait for the pending releases first. The script that acquires all locks doesn't go through the batching queue, so it would overtake them.
    private async ValueTask<MultiLockAttempt> AcquireAfterCleanupAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        await Task.WhenAll(locks.Select(static redisLock => redisLock.PendingCleanup)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await AcquireNowAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
    }
}
