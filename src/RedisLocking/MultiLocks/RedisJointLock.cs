using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.MultiLocks;

/// <summary>Acquires multiple locks in Redis as a single lock: in one script call if possible, and otherwise one at a time.</summary>
internal class RedisJointLock(RedisLock[] locks, JointCalls calls) : JointLock(locks, calls.Time)
{
    // If metrics or traces are collected, each lock is acquired separately.
    private bool IsObserved => locks[0].IsObserved;

    private bool HasOpenReleases => Array.Exists(locks, static one => !one.OpenReleases.IsCompleted);

    protected override ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        wait == TimeSpan.Zero || IsObserved || locks[0].IsOfSession || HasOpenReleases
            ? base.AcquireInFlowAsync(wait, onConflict, cancellationToken)
            : WaitAsync(wait, onConflict, Rules.AddEntry(this, wait), cancellationToken);

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        HasOpenReleases ? AskAfterReleasesAsync(wait, onConflict, cancellationToken) : AskAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<JointAttempt> TakeAllAsync(CancellationToken cancellationToken) =>
        await calls.TakeAllAsync(locks).ConfigureAwait(false) ?? await TakeInOrderAsync(cancellationToken).ConfigureAwait(false);

    private ValueTask<ILockLease?> AskAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        wait == TimeSpan.Zero || IsObserved
            ? base.AcquireCoreAsync(wait, onConflict, cancellationToken)
            : WaitAsync(wait, onConflict, entry: null, cancellationToken);

    // Wait for the pending releases first. The call for all locks isn't batched, so it would overtake them.
    private async ValueTask<ILockLease?> AskAfterReleasesAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        await Task.WhenAll(locks.Select(static one => one.OpenReleases)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await AskAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ILockLease?> WaitAsync(TimeSpan wait, OnConflict onConflict, FlowEntry? entry, CancellationToken cancellationToken)
    {
        // If this process already holds or waits for the first lock, a single call can't acquire all of them, so join the local queue instead.
        var waiter = new JointWait(locks, Order, calls.Table, wait, onConflict, cancellationToken) { Entry = entry };
        return calls.Table.TryJoin(locks[Order[0]], waiter)
            ? waiter.Joined(calls.Now)
            : TakeAllOrWaitAsync(waiter, new WaitBudget(calls.Time, wait), onConflict, cancellationToken);
    }

    private async ValueTask<ILockLease?> TakeAllOrWaitAsync(JointWait waiter, WaitBudget wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        await TakeAllBeforeWaitAsync(wait, cancellationToken).ConfigureAwait(false) is { } granted
            ? waiter.AddToFlow(granted.ToLease(Order, wait.Whole, onConflict))
            : await waiter.Begin(wait.Left, calls.Now).ConfigureAwait(false);
}
