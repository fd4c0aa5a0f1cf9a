using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Implements the lease lifecycle that all providers share. A lease is held until it's released, lost, detached, closed with its session,
/// or replaced by an upgrade or downgrade. A derived class provides the clock and releases the lock in its store.
/// </summary>
/// <remarks>
/// <em>Detaching</em> converts the lease into one that isn't owned by this process and is accessed through a handle. A <em>session</em> groups leases,
/// which become invalid when it's closed.
/// </remarks>
internal abstract class LockLease : ILockLease, IDetachable, IReplaceableLease
{
    // The state changes only once, from StateHeld to one of the others. It's an integer because Volatile.Read doesn't accept an enum.
    private const int StateHeld = 0;
    private const int StateLost = 1;
    private const int StateReleased = 2;
    private const int StateUpgraded = 3;
    private const int StateDowngraded = 4;
    private const int StateDetached = 5;
    private const int StateClosed = 6;

    private int _state;
    private CancellationTokenSource? _lostSource;
    private CancellationTokenSource? _endedSource;
    private TaskCompletionSource<bool>? _releaseCompletion;
    private LeaseSuccession? _succession;

    protected LockLease(FencingToken fencingToken) => FencingToken = fencingToken;

    public abstract LockName Name { get; }

    public abstract string LeaseId { get; }

    public abstract TimeSpan? Ttl { get; }

    /// <summary>Gets the rules of the provider that issued the lease.</summary>
    public abstract FlowRules Rules { get; }

    public FencingToken FencingToken { get; }

    /// <summary>
    /// Gets a value indicating whether a fault caused the loss, rather than MaxHold, a forced release or a shutdown. The value is valid only
    /// after a loss.
    /// </summary>
    public virtual bool IsLossUnintended => false;

    /// <summary>Gets a value indicating whether MaxHold has elapsed since the acquisition. The value is valid only after an unintended loss.</summary>
    public virtual bool HasMaxHoldElapsed => false;

    /// <summary>Gets the access that the lease provides.</summary>
    public abstract LockAccess Access { get; }

    public CancellationToken Lost
    {
        get
        {
            LoseIfExpired();
            var source = Volatile.Read(ref _lostSource) ?? CreateLostSource();
            return source.Token;
        }
    }

    /// <summary>
    /// Gets a cancellation token for calls that share the lease. It behaves like <see cref="Lost"/>, but is also canceled when the lease is
    /// released, detached, upgraded or downgraded.
    /// </summary>
    public CancellationToken Ended
    {
        get
        {
            var lost = Lost;
            if (lost.IsCancellationRequested)
                return lost;

            var source = Volatile.Read(ref _endedSource) ?? CreateEndedSource();
            return source.Token;
        }
    }

    public bool IsReplaced => Volatile.Read(ref _state) is StateUpgraded or StateDowngraded or StateDetached;

    public ILockLease Latest => Volatile.Read(ref _succession)?.Latest ?? this;

    public CancellationToken LostWithReplacements
    {
        get
        {
            // Only a lease of a reader-writer lock can be upgraded or downgraded.
            if (this is not IReadWriteLease)
                return Lost;

            // A loss that only the release revealed doesn't cancel any lease's token, so it's checked separately.
            if (IsReplaced && Succession.Latest.WasLostBeforeRelease)
                return new CancellationToken(canceled: true);
            return Succession.Lost;
        }
    }

    /// <summary>
    /// Gets a value indicating whether the lease still holds the lock. Reading this property checks the clock, and marks an expired lease
    /// as lost.
    /// </summary>
    public bool IsLive
    {
        get
        {
            LoseIfExpired();
            return IsHeld;
        }
    }

    /// <summary>
    /// Gets a value indicating whether the lease was not released, lost, closed, detached or replaced. Unlike <see cref="IsLive"/>, this
    /// property doesn't check the clock.
    /// </summary>
    public bool IsHeld => Volatile.Read(ref _state) == StateHeld;

    /// <summary>Gets a value indicating whether the holder has released or replaced the lease, and no loss before that is known.</summary>
    public bool WasReleasedIntact => !IsHeld && !IsLostOrClosed && !WasLostBeforeRelease;

    /// <summary>Gets a value indicating whether a detached lease has replaced this lease.</summary>
    public bool WasDetached => Volatile.Read(ref _state) == StateDetached;

    /// <summary>Gets a value indicating whether a writer's lease has replaced this lease.</summary>
    protected bool WasUpgraded => Volatile.Read(ref _state) == StateUpgraded;

    /// <summary>Gets a value indicating whether <see cref="MarkUnused"/> was called for the lease.</summary>
    protected bool IsUnused { get; private set; }

    /// <summary>Gets the reason why the lease was lost, as a clause that completes an error message.</summary>
    protected abstract string LossReason { get; }

    private bool IsLostOrClosed => Volatile.Read(ref _state) is StateLost or StateClosed;

    private bool WasLostBeforeRelease => Volatile.Read(ref _releaseCompletion)?.Task is { IsCompletedSuccessfully: true, Result: false };

    private LeaseSuccession Succession
    {
        get
        {
            if (Volatile.Read(ref _succession) is { } succession)
                return succession;

            var created = new LeaseSuccession(this);
            var existing = Interlocked.CompareExchange(ref _succession, created, null);
            return existing ?? created;
        }
    }

    public void ThrowIfLost()
    {
        LoseIfExpired();
        switch (Volatile.Read(ref _state))
        {
            case StateLost:
                throw new LockLostException(Name, $"The lease on lock '{Name}' is lost: {LossReason}. Another caller might hold the lock.");
            case StateReleased:
                throw new LockLostException(Name, $"The lease on lock '{Name}' was released.");
            case StateClosed:
                throw new LockLostException(Name, $"The lease on lock '{Name}' is no longer valid, because its session was closed.");
            case StateUpgraded:
                throw new LockLostException(Name, $"The lease on lock '{Name}' was upgraded. Use the write lease that replaced it.");
            case StateDowngraded:
                throw new LockLostException(Name, $"The lease on lock '{Name}' was downgraded. Use the read lease that replaced it.");
            case StateDetached:
                throw new LockLostException(Name, $"The lease on lock '{Name}' was detached. Use its handle to access the lock.");
        }
    }

    public ValueTask<bool> ReleaseAsync()
    {
        var existing = Volatile.Read(ref _releaseCompletion);
        if (existing is not null)
            return new ValueTask<bool>(existing.Task);

        var completion = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        existing = Interlocked.CompareExchange(ref _releaseCompletion, completion, null);
        if (existing is not null)
            return new ValueTask<bool>(existing.Task);

        var previousState = Interlocked.CompareExchange(ref _state, StateReleased, StateHeld);
        if (previousState == StateHeld)
            OnEndedByHolder();
        if (previousState is StateUpgraded or StateDowngraded or StateDetached)
            completion.SetResult(true); // The lease held the lock until a new lease or a handle replaced it.
        else
            BeginRelease(completion);
        return new ValueTask<bool>(completion.Task);
    }

    /// <summary>
    /// Releases the lock of a lost or closed lease on behalf of its session. The holder might still be working when another caller acquires the
    /// lock, so a later call to <see cref="ReleaseAsync"/> returns false. If the holder has already started a release, this method waits for it instead.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store didn't confirm the release.</exception>
    public async Task RevokeAsync()
    {
        if (IsReplaced)
            return;

        var holderResult = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var holderRelease = Interlocked.CompareExchange(ref _releaseCompletion, holderResult, null);
        if (holderRelease is not null)
        {
            await holderRelease.Task.ConfigureAwait(false);
            return;
        }

        try
        {
            var release = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            BeginRelease(release);
            await release.Task.ConfigureAwait(false);
        }
        finally
        {
            holderResult.SetResult(false);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask DisposeAsync()
    {
        var wasHeld = IsHeld;
        var release = ReleaseAsync().AsTask();

        // If a synchronous caller is blocked on this call, don't release in the background. Background releases complete on the thread pool, so the
        // caller's next call would depend on a pool thread being available.
        var canContinueInBackground = wasHeld && BlockedThread.Current is null;
        if (canContinueInBackground)
        {
            if (TryContinueInBackground(release))
                return;
        }

        try
        {
            await BlockedThread.Relay(release).ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // The provider has logged the failure and ensures that the lock is released. Throwing here could hide an exception from the
            // holder's code.
        }
    }

    /// <summary>
    /// Restarts the <see cref="LeaseOptions.MinHold"/> period. Call this method before returning a lease that had to wait for other locks.
    /// </summary>
    public virtual void RestartMinHold()
    {
    }

    /// <summary>
    /// Disposes a lease that no caller has used. The lock becomes available immediately, regardless of <see cref="LeaseOptions.MinHold"/>.
    /// </summary>
    public static ValueTask ReleaseUnusedAsync(ILockLease unused)
    {
        MarkUnused(unused);
        return unused.DisposeAsync();
    }

    /// <summary>Marks a lease so that its release makes the lock available immediately, regardless of <see cref="LeaseOptions.MinHold"/>.</summary>
    public static void MarkUnused(ILockLease unused)
    {
        var parts = unused is MultiLockLease multiLockLease ? multiLockLease.Parts : [unused];
        foreach (var part in parts)
        {
            if (part is LockLease lease)
                lease.IsUnused = true;
        }
    }

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        DetachedTtl.ThrowIfOutOfRange(ttl);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<LeaseHandle>(cancellationToken) : DetachSingleAsync(ttl);
    }

    public async ValueTask<Detachment> DetachPartAsync(TimeSpan? ttl)
    {
        ThrowIfLost();
        var detachment = await DetachCoreAsync(ttl).ConfigureAwait(false);
        if (TryLeaveHeldState(StateDetached))
        {
            OnEndedByHolder();
            OnDetached();
            return detachment;
        }

        // The lease was released or lost while the store detached it, so no caller gets the handle, and ThrowIfLost always throws.
        await detachment.Lease.ReleaseAsync().ConfigureAwait(false);
        ThrowIfLost();
        return detachment;
    }

    /// <summary>
    /// Marks the lease as replaced by a lease with the specified mode, or returns false if it's no longer held. This method calls no other
    /// code, so it's safe to call inside a <c>lock</c> statement. Afterward, call <see cref="CompleteReplacement"/> outside that statement.
    /// </summary>
    public bool TryMarkReplaced(LockMode mode) => TryLeaveHeldState(mode == LockMode.Write ? StateUpgraded : StateDowngraded);

    /// <summary>Completes an upgrade or downgrade. Call this method once, after <see cref="TryMarkReplaced"/> has returned true.</summary>
    public void CompleteReplacement() => OnEndedByHolder();

    /// <summary>
    /// Records the lease that replaced this lease in an upgrade or downgrade. Call this method before the holder receives the new lease.
    /// </summary>
    public void RecordReplacement(LockLease next)
    {
        Volatile.Write(ref next._succession, Succession);
        Succession.Add(next);
    }

    /// <summary>
    /// Invalidates the lease because its session is closed, and notifies the holder through <see cref="Lost"/>. Afterward, call
    /// <see cref="RevokeAsync"/> to release the lock.
    /// </summary>
    public void Close()
    {
        if (!TryLeaveHeldState(StateClosed))
            return;

        SignalLost();
        OnEnded(lost: false);
    }

    /// <summary>
    /// Marks multiple leases as lost or closed, and cancels their tokens in one batch. Returns the leases that were still held. Call
    /// <see cref="ReportInvalidation"/> for each of them.
    /// </summary>
    /// <param name="leases">The leases to invalidate.</param>
    /// <param name="lost">True to mark the leases as lost, or false to mark them as closed with their session.</param>
    public static List<TLease> InvalidateAll<TLease>(IEnumerable<TLease> leases, bool lost)
        where TLease : LockLease
    {
        List<TLease> ended = [];
        List<CancellationTokenSource> sources = [];
        var newState = lost ? StateLost : StateClosed;
        foreach (var lease in leases)
        {
            if (!lease.TryLeaveHeldState(newState))
                continue;
            ended.Add(lease);
            if (Volatile.Read(ref lease._lostSource) is { } source)
                sources.Add(source);
        }

        LossThreads.Cancel(CollectionsMarshal.AsSpan(sources));
        return ended;
    }

    /// <summary>
    /// Notifies the provider that the lease was lost or closed. Call this method once for each lease that <see cref="InvalidateAll"/> returned.
    /// </summary>
    public void ReportInvalidation() => OnEnded(lost: Volatile.Read(ref _state) == StateLost);

    /// <summary>Turns the lease into a detached lease in the store.</summary>
    /// <exception cref="LockLostException">The lease no longer had the lock.</exception>
    protected abstract ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl);

    /// <summary>Called once after <see cref="OnEnded"/>, when the detached lease has the lock.</summary>
    protected virtual void OnDetached()
    {
    }

    /// <summary>Determines whether the lease has expired, according to the provider's clock.</summary>
    protected abstract bool IsExpired();

    /// <summary>
    /// Starts releasing the lock in the store, and completes <paramref name="completion"/> with whether the lease still held it. This method is called at most
    /// once, and never for a lease that was replaced or detached.
    /// </summary>
    protected abstract void BeginRelease(TaskCompletionSource<bool> completion);

    /// <summary>Lets the provider take over the release of a disposed lease. Returns true if it did, so that the holder need not wait.</summary>
    protected virtual bool TryContinueInBackground(Task<bool> release) => false;

    /// <summary>Called once when the lease stops being held: before its release is sent, or after it was replaced, detached, closed or lost.</summary>
    protected abstract void OnEnded(bool lost);

    /// <summary>Marks the lease as lost and cancels <see cref="Lost"/>. Returns false if the lease was no longer held.</summary>
    protected bool Lose()
    {
        if (!TryLeaveHeldState(StateLost))
            return false;

        SignalLost();
        OnEnded(lost: true);
        return true;
    }

    private async ValueTask<LeaseHandle> DetachSingleAsync(TimeSpan? ttl)
    {
        var detachment = await DetachPartAsync(ttl).ConfigureAwait(false);
        return LeaseHandleFormat.Write([detachment.Grant]);
    }

    private bool TryLeaveHeldState(int newState) => Interlocked.CompareExchange(ref _state, newState, StateHeld) == StateHeld;

    private void LoseIfExpired()
    {
        if (IsHeld && IsExpired())
            Lose();

        // The thread that changed the state might not have canceled the token yet.
        if (IsLostOrClosed)
            SignalLost();
    }

    private void OnEndedByHolder()
    {
        if (Volatile.Read(ref _endedSource) is { } ended)
            LossThreads.Cancel(ended);
        OnEnded(lost: false);
    }

    // The state is checked after the source is published, for the same reason as in CreateLostSource.
    private CancellationTokenSource CreateEndedSource()
    {
        var created = CancellationTokenSource.CreateLinkedTokenSource(Lost);
        var existing = Interlocked.CompareExchange(ref _endedSource, created, null);
        if (existing is not null)
        {
            created.Dispose();
            return existing;
        }

        if (!IsHeld)
            LossThreads.Cancel(created);
        return created;
    }

    private void SignalLost()
    {
        if (Volatile.Read(ref _lostSource) is { IsCancellationRequested: false } lost)
            LossThreads.Cancel(lost);
    }

    // The source is created on first use, because most holders never read it and it would be the largest part of a lease. This method
    // checks the state after it publishes the source, and a loss checks for the source after it writes the state. Both writes are memory
    // barriers, so at least one side sees the other.
    private CancellationTokenSource CreateLostSource()
    {
        var created = new CancellationTokenSource();
        var existing = Interlocked.CompareExchange(ref _lostSource, created, null);
        if (existing is not null)
            return existing;
        if (IsLostOrClosed)
            created.Cancel();
        return created;
    }
}
