using System.Diagnostics;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>Represents a lock of any type in Redis, and records metrics and traces for its operations.</summary>
internal class RedisLock(LockKind kind, LockKeys keys, LeaseTerms terms, LockTable table) : DistributedLock(keys.Name)
{
    protected RedisLock(RedisLock original)
        : this(original.Kind, original.Keys, original.Terms, original.Table)
    {
    }

    public LockKind Kind => kind;

    public LockKeys Keys => keys;

    public LeaseTerms Terms => terms;

    public override FlowRules Rules => Host.Rules;

    /// <summary>Gets whether metrics or traces are collected for this lock.</summary>
    public bool IsObserved => (Host.Metrics.MeasuresWaits || LockActivities.HasListeners) && keys.IsMeasured;

    public virtual bool IsOfSession => false;

    /// <inheritdoc cref="LeaseHost.CleanedUpAsync"/>
    public Task OpenReleases => Host.CleanedUpAsync(Name);

    /// <summary>
    /// Gets the object that sends the first attempt. It's used only if this process isn't already holding, requesting or releasing the lock.
    /// </summary>
    protected virtual IFirstAttempt? FirstAttempt => null;

    private LeaseHost Host => kind.Host;

    private LockTable Table => table;

    /// <summary>Returns whether the lock belongs to the specified table.</summary>
    public bool IsOf(LockTable locks) => locks == table;

    public override bool ExcludesItself => kind.ExcludesItself;

    public override LockAccess Access => new(kind.Mode, kind.Permits, terms.MinHold);

    public override bool WaitsOut(LockUnavailableException failure) =>
        failure.InnerException is StoreFailure inner && kind.WaitsOut(inner, outage: TimeSpan.Zero);

    // If no other code runs between the table and the caller, the waiter completes the async flow's entry itself, which saves an async frame.
    protected override ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        IsObserved || IsOfSession || !OpenReleases.IsCompleted
            ? base.AcquireInFlowAsync(wait, onConflict, cancellationToken)
            : table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken, FirstAttempt, addToFlow: this);

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        IsObserved ? ObservedAsync(wait, onConflict, cancellationToken) : AskAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<LeaseHandle?> AcquireDetachedCoreAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(Host.Clock.Provider, wait);
        if (kind is ScriptedKind { GrantsToHandles: true } scripted && terms.MaxHold is null && OpenReleases.IsCompleted && !table.Contends(Name))
        {
            if (await TakeAsync(scripted, budget).ConfigureAwait(false) is { } taken)
                return await HandleAsync(taken, cancellationToken).ConfigureAwait(false);
            if (wait == TimeSpan.Zero)
                return null;
        }

        return await base.AcquireDetachedCoreAsync(budget.Left, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ILockLease?> AskAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var releases = OpenReleases;
        return releases.IsCompleted
            ? table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken, FirstAttempt)
            : AskBehindAsync(releases, wait, onConflict, cancellationToken);
    }

    /// <summary>
    /// Tries to acquire the lock without waiting for the pending releases, because Redis usually receives them first. That isn't guaranteed, because
    /// a release can be retried or sent in a later batch. After a conflict, this method therefore waits for the releases and tries once more.
    /// </summary>
    private async ValueTask<ILockLease?> AskBehindAsync(Task releases, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // A caller that overtook its own release would briefly have two permits, which could cause a conflict for a concurrent caller.
        if (kind.Permits > 1 && !Host.Background.WaitAsync(Name, CancellationToken.None).IsCompleted)
            return await AskAfterAsync(wait, onConflict).ConfigureAwait(false);

        try
        {
            if (await table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken).ConfigureAwait(false) is { } lease)
                return lease;
        }
        catch (LockUnavailableException failure) when (failure.IsOtherKind)
        {
            return await AskAfterAsync(wait, onConflict).ConfigureAwait(false);
        }
        catch (LockConflictException conflict) when (conflict is not LockDeadlockException)
        {
            if (await AskAfterAsync(TimeSpan.Zero, OnConflict.ReturnNull).ConfigureAwait(false) is { } lease)
                return lease;
            throw;
        }

        return await AskAfterAsync(TimeSpan.Zero, OnConflict.ReturnNull).ConfigureAwait(false);

        async ValueTask<ILockLease?> AskAfterAsync(TimeSpan waitThen, OnConflict onConflictThen)
        {
            await releases.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await table.AcquireAsync(kind, keys, terms, waitThen, onConflictThen, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Acquires the lock as a detached lease if it's free, and records the result like any other acquisition.</summary>
    /// <param name="scripted">The lock type.</param>
    /// <param name="wait">The time that the caller waits after a conflict or an outage.</param>
    private async Task<Detachment?> TakeAsync(ScriptedKind scripted, WaitBudget wait)
    {
        using var span = LockActivities.StartAcquire(Name, kind.Name);
        var activity = span.Activity;
        var began = Host.Clock.Now;
        try
        {
            var taken = await scripted.TakeAsync(keys, terms).ConfigureAwait(false);
            if (taken is { Lease: var lease })
            {
                Host.Logger.Granted(Name, lease.LeaseId, lease.FencingToken);
                RecordGranted(lease.LeaseId, lease.FencingToken, began, activity);
            }
            else if (wait.Whole == TimeSpan.Zero)
            {
                RecordEnded(LockResults.Conflict, began, activity);
            }

            return taken;
        }
        catch (StoreFailure failure) when (wait.Left != TimeSpan.Zero && kind.WaitsOut(failure, outage: TimeSpan.Zero))
        {
            return null;
        }
        catch (StoreFailure failure)
        {
            Host.Logger.AcquireUnavailable(Name, failure.Message);
            var unavailable = LockCoordinator.Unavailable(Name, failure);
            RecordUnavailable(unavailable, began, activity);
            throw unavailable;
        }
    }

    private async Task<LeaseHandle> HandleAsync(Detachment taken, CancellationToken cancellationToken)
    {
        if (!cancellationToken.IsCancellationRequested)
            return HandleText.Write([taken.Grant]);
        await kind.LeaveAsync(keys, taken.Lease.LeaseId).ConfigureAwait(false); // A normal release would leave the lock held for its MinHold.
        throw new OperationCanceledException(cancellationToken);
    }

    private async ValueTask<ILockLease?> ObservedAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        using var span = LockActivities.StartAcquire(Name, kind.Name);
        var activity = span.Activity;
        var began = Host.Clock.Now;
        var holder = Host.Traces?.FindAsync(keys, activity);
        try
        {
            var lease = await AskAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
            if (lease is null)
                RecordEnded(LockResults.Conflict, began, activity);
            else
                RecordGranted(lease.LeaseId, lease.FencingToken, began, activity);
            await LinkAsync(activity, holder).ConfigureAwait(false);
            return lease;
        }
        catch (LockConflictException)
        {
            RecordEnded(LockResults.Conflict, began, activity);
            await LinkAsync(activity, holder).ConfigureAwait(false);
            throw;
        }
        catch (LockUnavailableException failure)
        {
            RecordUnavailable(failure, began, activity);
            throw;
        }
        catch (OperationCanceledException)
        {
            RecordEnded(LockResults.Cancelled, began, activity);
            throw;
        }
    }

    private async ValueTask LinkAsync(Activity? activity, Task<RedisValue>? holder)
    {
        if (holder is not null)
            await Host.Traces!.LinkAsync(activity, holder).ConfigureAwait(false);
    }

    private void RecordGranted(string leaseId, FencingToken token, TimeSpan began, Activity? activity)
    {
        Count(LockResults.Granted, began);
        activity.Granted(leaseId, token);
        Host.Traces?.Leave(keys, activity);
    }

    private void RecordEnded(string result, TimeSpan began, Activity? activity)
    {
        Count(result, began);
        activity.Ended(result);
    }

    private void RecordUnavailable(LockUnavailableException failure, TimeSpan began, Activity? activity)
    {
        Count(LockResults.Unavailable, began);
        activity.Failed(LockResults.Unavailable, failure);
    }

    private void Count(string result, TimeSpan began) => Host.Metrics.Acquired(kind.Name, result, Host.Clock.Now - began);
}
