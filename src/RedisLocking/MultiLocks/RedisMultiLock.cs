using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.MultiLocks;

/// <summary>Acquires multiple locks in Redis as a single lock: in one script call if possible, and otherwise one at a time.</summary>
internal class RedisMultiLock(RedisLock[] locks, MultiLockAcquirer acquirer) : MultiLock(locks, acquirer.Time)
{
    // Metrics and traces are recorded by RedisLock, which MultiLockWaiter bypasses. If they're collected, MultiLockWaiter therefore isn't used.
    private bool HasTelemetryListeners => locks[0].IsObserved;

    private bool HasPendingCleanup => Array.Exists(locks, static redisLock => !redisLock.PendingCleanup.IsCompleted);

    protected override ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // The fast path bypasses AcquireCoreAsync, so it can't be used if that method has work to do: making a single attempt without waiting,
        // recording telemetry, checking that the session is still open, or waiting for pending releases.
        var canWaitDirectly = wait != TimeSpan.Zero && !HasTelemetryListeners && !locks[0].BelongsToSession && !HasPendingCleanup;
        if (!canWaitDirectly)
            return base.AcquireInFlowAsync(wait, onConflict, cancellationToken);

        var entry = Rules.AddEntry(this, wait);
        return WaitAsync(wait, onConflict, entry, cancellationToken);
    }

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        HasPendingCleanup ? AcquireAfterCleanupAsync(wait, onConflict, cancellationToken) : AcquireNowAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        var atomicAttempt = await acquirer.AcquireAllAsync(locks, cancellationToken).ConfigureAwait(false);
        if (atomicAttempt is { } attempt)
            return attempt;
        return await AcquireInOrderAsync(cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ILockLease?> AcquireNowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (wait == TimeSpan.Zero || HasTelemetryListeners)
            return base.AcquireCoreAsync(wait, onConflict, cancellationToken);

        return WaitAsync(wait, onConflict, entry: null, cancellationToken);
    }

    // Wait for the pending releases first. The script that acquires all locks doesn't go through the batching queue, so it would overtake them.
    private async ValueTask<ILockLease?> AcquireAfterCleanupAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        await Task.WhenAll(locks.Select(static redisLock => redisLock.PendingCleanup)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await AcquireNowAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ILockLease?> WaitAsync(TimeSpan wait, OnConflict onConflict, FlowEntry? entry, CancellationToken cancellationToken)
    {
        var waiter = new MultiLockWaiter(locks, Order, acquirer.Table, wait, onConflict, cancellationToken) { FlowEntry = entry };

        // If this process already holds or waits for the first lock, a single call can't acquire all of them, so join the local queue instead.
        var firstLock = locks[Order[0]];
        if (acquirer.Table.TryJoin(firstLock, waiter))
            return waiter.OnJoined(acquirer.Now);
        return AcquireAllOrWaitAsync(waiter, new WaitBudget(acquirer.Time, wait), onConflict, cancellationToken);
    }

    private async ValueTask<ILockLease?> AcquireAllOrWaitAsync(
        MultiLockWaiter waiter, WaitBudget wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var attempt = await TryAcquireAllBeforeWaitAsync(wait, cancellationToken).ConfigureAwait(false);
        if (attempt is { } granted)
            return waiter.AddToFlow(granted.ToLease(Order, wait.Total, onConflict));
        return await waiter.Start(wait.Remaining, acquirer.Now).ConfigureAwait(false);
    }
}
