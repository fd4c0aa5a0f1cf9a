using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.MultiLocks;

/// <summary>Acquires multiple locks in Redis as a single lock: in one script call if possible, and otherwise one at a time.</summary>
internal class RedisMultiLock(RedisLock[] locks, MultiLockAcquirer acquirer) : MultiLock(locks, acquirer.Time)
{
    // Metrics and traces are recorded by RedisLock, which MultiLockWaiter bypasses. If they're collected, MultiLockWaiter therefore isn't used.
    private bool HasTelemetryListeners => locks[0].IsObserved;

    private bool HasPendingCleanup => Array.Exists(locks, static redisLock => !redisLock.PendingCleanup.IsCompleted);

    protected override ValueTask<MultiLockAttempt> AttemptAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        HasPendingCleanup ? AcquireAfterCleanupAsync(wait, onConflict, cancellationToken) : AcquireNowAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        var atomicAttempt = await acquirer.AcquireAllAsync(locks, cancellationToken).ConfigureAwait(false);
        if (atomicAttempt is { } attempt)
            return attempt;
        return await AcquireInOrderAsync(cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<MultiLockAttempt> AcquireNowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (wait == TimeSpan.Zero || HasTelemetryListeners)
            return base.AttemptAsync(wait, onConflict, cancellationToken);

        return WaitAsync(wait, onConflict, cancellationToken);
    }

    // Wait for the pending releases first. The script that acquires all locks doesn't go through the batching queue, so it would overtake them.
    private async ValueTask<MultiLockAttempt> AcquireAfterCleanupAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        await Task.WhenAll(locks.Select(static redisLock => redisLock.PendingCleanup)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await AcquireNowAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<MultiLockAttempt> WaitAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var waiter = new MultiLockWaiter(locks, Order, acquirer.Table, wait, onConflict, cancellationToken);

        // If this process already holds or waits for the first lock, a single call can't acquire all of them, so join the local queue instead.
        var firstLock = locks[Order[0]];
        if (acquirer.Table.TryJoin(firstLock, waiter))
            return waiter.OnJoined(acquirer.Now);
        return AcquireAllOrWaitAsync(waiter, new WaitBudget(acquirer.Time, wait), cancellationToken);
    }

    private async ValueTask<MultiLockAttempt> AcquireAllOrWaitAsync(MultiLockWaiter waiter, WaitBudget wait, CancellationToken cancellationToken)
    {
        var attempt = await TryAcquireAllBeforeWaitAsync(wait, cancellationToken).ConfigureAwait(false);
        return attempt ?? await waiter.Start(wait.Remaining, acquirer.Now).ConfigureAwait(false);
    }
}
