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

/// <summary>A lock in Redis of any kind. Adds metrics and traces to its operations.</summary>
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

    /// <summary>Whether metrics or traces are collected.</summary>
    public bool IsObserved => (Host.Metrics.MeasuresWaits || LockActivities.HasListeners) && keys.IsMeasured;

    public virtual bool IsOfSession => false;

    /// <inheritdoc cref="LeaseHost.CleanedUpAsync"/>
    public Task OpenReleases => Host.CleanedUpAsync(Name);

    /// <summary>Used only if this process neither holds, requests nor releases the lock.</summary>
    protected virtual IFirstAttempt? FirstAttempt => null;

    private LeaseHost Host => kind.Host;

    private LockTable Table => table;

    /// <summary>Whether the lock belongs to this table.</summary>
    public bool IsOf(LockTable locks) => locks == table;

    public override bool ExcludesItself => kind.ExcludesItself;

    public override LockAccess Access => new(kind.Mode, kind.Permits, terms.MinHold);

    public override bool WaitsOut(LockUnavailableException failure) => failure.InnerException is StoreFailure inner && kind.WaitsOut(inner, outage: TimeSpan.Zero);

    // If no other code stands between the table and the caller, the waiter completes the flow's entry. That saves an async frame.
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

    private ValueTask<ILockLease?> AskAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) => OpenReleases is { IsCompleted: false } releases
        ? AskBehindAsync(releases, wait, onConflict, cancellationToken)
        : table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken, FirstAttempt);

    /// <summary>
    /// Asks without waiting for the open releases, because Redis mostly gets them first. That is not certain: a release may be sent
    /// again, or in a later batch. So a refusal counts only after they have ended.
    /// </summary>
    private async ValueTask<ILockLease?> AskBehindAsync(Task releases, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // A caller that overtook its release would have two permits for a moment, and a caller beside it could be refused for that.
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

    /// <summary>Takes the lock as a detached lease if it is free. Records the result like any other acquire.</summary>
    /// <param name="scripted">The kind of the lock.</param>
    /// <param name="wait">The wait that follows a conflict or an outage.</param>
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
        await kind.LeaveAsync(keys, taken.Lease.LeaseId).ConfigureAwait(false); // A release would keep the lock for its MinHold.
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
