using System.Diagnostics;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>Represents a lock of any type in Redis, and records metrics and traces for its operations.</summary>
/// <remarks>
/// Acquisitions normally go through the <see cref="LockTable"/>, which tracks the locks that this process uses. <em>Cleanup</em> refers to the releases and
/// abandoned attempts for this lock that are still in flight. A <em>detached lease</em> isn't tied to a process: any process that has its <em>handle</em> can
/// renew or release it.
/// </remarks>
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

    public virtual bool BelongsToSession => false;

    /// <inheritdoc cref="LeaseHost.WaitForCleanupAsync"/>
    public Task PendingCleanup => Host.WaitForCleanupAsync(Name);

    /// <summary>
    /// Gets the object that sends the first attempt. It's used only if this process isn't already holding, requesting or releasing the lock.
    /// </summary>
    protected virtual IFirstAttempt? FirstAttempt => null;

    private LeaseHost Host => kind.Host;

    private LockTable Table => table;

    private bool HasBackgroundRelease => !Host.Background.WaitAsync(Name, CancellationToken.None).IsCompleted;

    /// <summary>Returns whether the lock belongs to the specified table.</summary>
    public bool BelongsTo(LockTable locks) => locks == table;

    public override bool ExcludesItself => kind.ExcludesItself;

    public override LockAccess Access => new(kind.Mode, kind.Permits, terms.MinHold);

    public override bool ContinuesWaitingAfter(LockUnavailableException failure) =>
        failure.InnerException is StoreFailure inner && kind.CanWaitOut(inner, outage: TimeSpan.Zero);

    // If no other code runs between the table and the caller, the waiter completes the async flow's entry itself, which saves an async frame.
    protected override ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var canAcquireDirectly = !IsObserved && !BelongsToSession && PendingCleanup.IsCompleted;
        if (canAcquireDirectly)
            return table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken, FirstAttempt, addToFlow: this);
        return base.AcquireInFlowAsync(wait, onConflict, cancellationToken);
    }

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        IsObserved ? AcquireWithTelemetryAsync(wait, onConflict, cancellationToken) : AcquireFromTableAsync(wait, onConflict, cancellationToken);

    protected override async ValueTask<LeaseHandle?> AcquireDetachedCoreAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(Host.Clock.Provider, wait);
        if (kind is ScriptedKind { CanAcquireDetached: true } scripted && CanBypassTable())
        {
            var detachment = await TryAcquireFreeDetachedAsync(scripted, budget).ConfigureAwait(false);
            if (detachment is { } acquired)
                return await CreateHandleOrThrowIfCanceledAsync(acquired, cancellationToken).ConfigureAwait(false);
            if (wait == TimeSpan.Zero)
                return null;
        }

        return await base.AcquireDetachedCoreAsync(budget.Remaining, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns whether a detached lease can be requested directly: it has no maximum hold time, and this process isn't using the lock.</summary>
    private bool CanBypassTable() => terms.MaxHold is null && PendingCleanup.IsCompleted && !table.HasCoordinator(Name);

    private ValueTask<ILockLease?> AcquireFromTableAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var releases = PendingCleanup;
        return releases.IsCompleted
            ? table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken, FirstAttempt)
            : AcquireDuringCleanupAsync(releases, wait, onConflict, cancellationToken);
    }

    /// <summary>
    /// Tries to acquire the lock without waiting for the pending releases, because Redis usually receives them first. That isn't guaranteed, because
    /// a release can be retried or sent in a later batch. After a conflict, this method therefore waits for the releases and tries once more.
    /// </summary>
    private async ValueTask<ILockLease?> AcquireDuringCleanupAsync(Task releases, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // A caller that overtook its own release would briefly have two permits, which could cause a conflict for a concurrent caller.
        var isReleasingPermit = kind.Permits > 1 && HasBackgroundRelease;
        if (isReleasingPermit)
            return await AcquireAfterCleanupAsync(wait, onConflict).ConfigureAwait(false);

        try
        {
            var lease = await table.AcquireAsync(kind, keys, terms, wait, onConflict, cancellationToken).ConfigureAwait(false);
            if (lease is not null)
                return lease;
        }
        catch (LockUnavailableException failure) when (failure.IsOtherKind)
        {
            // The name might be in use for the other lock type only until a pending release completes.
            return await AcquireAfterCleanupAsync(wait, onConflict).ConfigureAwait(false);
        }
        catch (LockConflictException conflict) when (conflict is not LockDeadlockException)
        {
            var lease = await AcquireAfterCleanupAsync(TimeSpan.Zero, OnConflict.ReturnNull).ConfigureAwait(false);
            if (lease is not null)
                return lease;
            throw;
        }

        return await AcquireAfterCleanupAsync(TimeSpan.Zero, OnConflict.ReturnNull).ConfigureAwait(false);

        async ValueTask<ILockLease?> AcquireAfterCleanupAsync(TimeSpan nextWait, OnConflict nextOnConflict)
        {
            await releases.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await table.AcquireAsync(kind, keys, terms, nextWait, nextOnConflict, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Acquires the lock as a detached lease if it's free, and records the result like any other acquisition.</summary>
    /// <param name="scripted">The lock type.</param>
    /// <param name="wait">The time that the caller waits after a conflict or an outage.</param>
    private async Task<Detachment?> TryAcquireFreeDetachedAsync(ScriptedKind scripted, WaitBudget wait)
    {
        using var span = LockActivities.StartAcquire(Name, kind.Name);
        var activity = span.Activity;
        var startedAt = Host.Clock.Now;
        try
        {
            var detachment = await scripted.AcquireDetachedAsync(keys, terms).ConfigureAwait(false);
            if (detachment is { Lease: var lease })
            {
                Host.Logger.LockAcquired(Name, lease.LeaseId, lease.FencingToken);
                RecordGranted(lease.LeaseId, lease.FencingToken, startedAt, activity);
            }
            else if (wait.Total == TimeSpan.Zero)
            {
                RecordNotAcquired(LockResults.Conflict, startedAt, activity);
            }

            return detachment;
        }
        catch (StoreFailure failure) when (wait.Remaining != TimeSpan.Zero && kind.CanWaitOut(failure, outage: TimeSpan.Zero))
        {
            // The caller has time left, so it continues with a normal acquisition, which waits for Redis to recover.
            return null;
        }
        catch (StoreFailure failure)
        {
            Host.GetLogger(failure).AcquireFailed(Name, failure.Message);
            var unavailable = LockCoordinator.CreateUnavailableException(Name, failure);
            RecordUnavailable(unavailable, startedAt, activity);
            throw unavailable;
        }
    }

    /// <summary>Returns the handle of a detached lease. If the caller has canceled in the meantime, removes the lease and throws instead.</summary>
    private async Task<LeaseHandle> CreateHandleOrThrowIfCanceledAsync(Detachment detachment, CancellationToken cancellationToken)
    {
        if (!cancellationToken.IsCancellationRequested)
            return LeaseHandleFormat.Write([detachment.Grant]);

        // Remove the ID instead of releasing the lease, because a release would leave the lock held for its MinHold.
        await kind.LeaveAsync(keys, detachment.Lease.LeaseId).ConfigureAwait(false);
        throw new OperationCanceledException(cancellationToken);
    }

    private async ValueTask<ILockLease?> AcquireWithTelemetryAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        using var span = LockActivities.StartAcquire(Name, kind.Name);
        var activity = span.Activity;
        var startedAt = Host.Clock.Now;
        var holderTrace = Host.Traces?.FindAsync(keys, activity);
        try
        {
            var lease = await AcquireFromTableAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);
            if (lease is null)
                RecordNotAcquired(LockResults.Conflict, startedAt, activity);
            else
                RecordGranted(lease.LeaseId, lease.FencingToken, startedAt, activity);
            await LinkToHolderAsync(activity, holderTrace).ConfigureAwait(false);
            return lease;
        }
        catch (LockConflictException)
        {
            RecordNotAcquired(LockResults.Conflict, startedAt, activity);
            await LinkToHolderAsync(activity, holderTrace).ConfigureAwait(false);
            throw;
        }
        catch (LockUnavailableException failure)
        {
            RecordUnavailable(failure, startedAt, activity);
            throw;
        }
        catch (OperationCanceledException)
        {
            RecordNotAcquired(LockResults.Cancelled, startedAt, activity);
            throw;
        }
    }

    /// <summary>Links the acquire span to the trace of the lock's holder, if that trace was requested.</summary>
    private async ValueTask LinkToHolderAsync(Activity? activity, Task<RedisValue>? holderTrace)
    {
        if (holderTrace is not null)
            await Host.Traces!.LinkAsync(activity, holderTrace).ConfigureAwait(false);
    }

    private void RecordGranted(string leaseId, FencingToken token, TimeSpan startedAt, Activity? activity)
    {
        RecordMetrics(LockResults.Granted, startedAt);
        activity.SetAcquired(leaseId, token);
        Host.Traces?.Store(keys, activity);
    }

    private void RecordNotAcquired(string result, TimeSpan startedAt, Activity? activity)
    {
        RecordMetrics(result, startedAt);
        activity.SetResult(result);
    }

    private void RecordUnavailable(LockUnavailableException failure, TimeSpan startedAt, Activity? activity)
    {
        RecordMetrics(LockResults.Unavailable, startedAt);
        activity.SetFailed(LockResults.Unavailable, failure);
    }

    private void RecordMetrics(string result, TimeSpan startedAt) => Host.Metrics.RecordAcquisition(kind.Name, result, Host.Clock.Now - startedAt);
}
