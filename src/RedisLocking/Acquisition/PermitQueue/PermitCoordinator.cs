using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Coordinates one queue entry of a <see cref="PermitQueue"/> in Redis, and later the lock entry that it acquires. It has the same stages as any
/// <see cref="LockCoordinator"/>, but the waiters belong to the permit queue, which decides their outcomes.
/// </summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>token request</em> reserves
/// fencing tokens for those leases, and confirms that Redis still has the entry. An entry is <em>pinned</em> if it must not pass to another lease, for
/// example because a Redis transaction depends on it. A waiter is <em>overdue</em> if it has no time left and waits only for the result of a pending call.
/// Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the
/// gate is released.
/// </para>
/// <para>The coordinator is in one of four states:</para>
/// <list type="bullet">
/// <item>Waiting. It has a queue entry in Redis, and works for a <see cref="Group"/> of waiters.</item>
/// <item>In use. A lease has its lock entry, and it has no group.</item>
/// <item>Idle (<see cref="IsIdle"/>). It has a lock entry and a group, and waits for a fencing token or for a confirmation from Redis.</item>
/// <item>Withdrawn. It has no group, and leaves the queue in Redis or releases its entry.</item>
/// </list>
/// <para>The coordinator is in its group's list exactly while <see cref="Group"/> isn't null. All of its state is guarded by the stripe's gate.</para>
/// <para>
/// The lock entry passes between local waiters for one <see cref="Turn"/>, which restarts whenever a token request finds that no other process is
/// waiting. No call is sent only to check that, so an entry that outlasts both its turn and its last confirmation from Redis (see
/// <see cref="LockKind.LocalPassBudget"/>) is released in Redis instead of being passed on.
/// </para>
/// </remarks>
internal sealed class PermitCoordinator : LockCoordinator
{
    private PermitQueue _queue;

    /// <summary>How the entry reached its current or next lease, as a <see cref="LockResults"/> value, or null if the lock was free.</summary>
    private string? _handoffKind;

    private TimeSpan _leaseStartedAt;

    public PermitCoordinator(PermitQueue queue, WaiterGroup group, LockTable.Stripe stripe, LockKeys keys)
        : base(group.Kind, stripe, keys, group.Terms)
    {
        _queue = queue;
        Group = group;
        Node = new LinkedListNode<PermitCoordinator>(this);
    }

    /// <summary>Gets or sets the waiters that the coordinator works for. Null while a lease has its entry, and after it was withdrawn.</summary>
    public WaiterGroup? Group { get; set; }

    public LinkedListNode<PermitCoordinator> Node { get; }

    /// <summary>
    /// Gets the arrival number of the last waiter that had arrived when this coordinator was created. Later waiters, except for writers, must not receive
    /// <see cref="FirstToken"/>, because Redis might have issued it before they arrived.
    /// </summary>
    public long LatestArrival { get; init; }

    /// <summary>Gets whether the coordinator joined at the front of the queue, to enter together with a reader that just acquired the lock.</summary>
    public bool IsFollower { get; init; }

    /// <summary>Gets the fencing token with which Redis granted the lock entry.</summary>
    public long FirstToken { get; private set; }

    /// <summary>Gets whether the lock entry is waiting for a fencing token or a confirmation.</summary>
    public bool IsIdle => CurrentStage == Stage.FetchingTokens;

    public bool IsExclusive => !LockKind.AllowsMultipleHolders;

    /// <summary>
    /// Gets whether the lock entry can be included in a token request. That request resets the TTL, which must not extend a lease
    /// beyond its maximum hold time.
    /// </summary>
    public bool CanRequestTokens => IsIdle || (MayPassAt(Now) && GetEntry_NeedsGate()!.LeaseTerms.MaxHold is null);

    /// <summary>Gets whether the permit queue has a token request in flight. Tests wait for the reply before they advance the clock.</summary>
    public bool HasPendingTokenRequest => _queue.HasPendingTokenRequest;

    public override bool MayHaveBlockedCaller => base.MayHaveBlockedCaller || _queue.MayHaveBlockedCaller;

    protected override ref WaiterList Waiters => ref Group is { } group ? ref group.Waiters : ref base.Waiters;

    /// <summary>Gets whether the lock entry can be given to a waiter without another reply from Redis.</summary>
    public bool IsConfirmed => IsNewlyGranted || Turn.IsReleaseConfirmed;

    /// <summary>Gets whether the entry's current or next lease is its first one, instead of one that follows a local holder's lease.</summary>
    private bool IsNewlyGranted => _handoffKind != LockResults.Local;

    /// <summary>Returns whether a new lease on the lock entry would start with at least half of the TTL.</summary>
    public bool HasTimeLeftAt(TimeSpan now) => GetEntry_NeedsGate() is { } entry && !entry.IsInvalidAt(now) && !entry.NeedsExtensionAt(now);

    /// <summary>
    /// Returns whether a token request that is sent now should also confirm that Redis still has the lock entry. A confirmation is valid only for
    /// <see cref="LockKind.LocalPassBudget"/>, so it would probably expire before the release of a lease that has already been held for longer than
    /// that. Omitting such leases keeps the request small for a semaphore with many permits.
    /// </summary>
    public bool NeedsConfirmationAt(TimeSpan now) => IsIdle || now - _leaseStartedAt < LockKind.LocalPassBudget;

    /// <summary>
    /// Returns whether a token request should be sent while the lease that starts now is held, because sending it after the release would delay the
    /// next caller. Always false for a reader, whose entry never passes to another waiter.
    /// </summary>
    public bool NeedsReplyAt(TimeSpan now) => !LockKind.IsReader && Turn.NeedsReplyAt(now);

    public Step Start_NeedsGate(bool inFront) => JoinQueue_NeedsGate(inFront);

    /// <summary>
    /// Prepares a released entry to pass to a waiter in <paramref name="queue"/>. The queue that originally requested the entry
    /// might no longer exist.
    /// </summary>
    public void BeginPass_NeedsGate(PermitQueue queue, TimeSpan now)
    {
        _queue = queue;
        _handoffKind = LockResults.Local;
        Turn.OnReleased(now);
    }

    public void BecomeIdle_NeedsGate(WaiterGroup group)
    {
        Group = group;
        MoveTo_NeedsGate(Stage.FetchingTokens);
    }

    public void Confirm_NeedsGate(bool othersWait, int waiters, TimeSpan sentAt, TimeSpan now) => Turn.Confirm(LockKind, othersWait, waiters, sentAt, now);

    /// <summary>Prevents the lock entry from passing to another waiter.</summary>
    public void StopPassing_NeedsGate() => Turn.End();

    public Step AssignToWaiter_NeedsGate(Waiter waiter, FencingToken token, int waiters, TimeSpan now)
    {
        if (IsNewlyGranted)
            Turn.Begin(LockKind, waiters, now);
        _leaseStartedAt = now;
        return AssignToWaiter_NeedsGate(GetEntry_NeedsGate()!, waiter, token, _handoffKind, now);
    }

    /// <summary>Leaves the queue in Redis, or releases an idle entry. An acquisition that is waiting for replicas is released after that wait.</summary>
    public Step Withdraw_NeedsGate()
    {
        if (IsIdle)
            return BeginRelease_NeedsGate(GetEntry_NeedsGate()!, releaseResult: null);
        return LeaveQueue_NeedsGate();
    }

    public override void Execute(Step step)
    {
        // Run the queue's steps first. A withdrawn queue entry must be removed before a caller continues, and followers must join
        // before their reader can release the lock.
        _queue.RunSteps();
        ExecuteCollected(step);
    }

    /// <summary>Runs a step that the permit queue has collected.</summary>
    public void ExecuteCollected(Step step) => base.Execute(step);

    protected override Step StartTurn_NeedsGate(LockEntry entry, string? handoffKind)
    {
        // A coordinator that was withdrawn has no waiter, so the base method releases the entry.
        if (Group is null)
            return base.StartTurn_NeedsGate(entry, handoffKind);

        FirstToken = entry.Tokens.Take().Value;
        _handoffKind = handoffKind;
        MoveTo_NeedsGate(Stage.Held);
        var step = _queue.OnGranted_NeedsGate(this, hasWaited: handoffKind is not null, Now);
        if (step.RejectedWaiters is null)
            return step;

        // The queue has chosen the waiters to reject, and this call adds the holder's TTL for their conflicts.
        return AddRejections_NeedsGate(step, step.RejectedWaiters, failure: null);
    }

    protected override bool TryPass_NeedsGate(LockEntry entry, TimeSpan now, out Step step)
    {
        step = Step.None;

        // If a local reader is waiting while a reader holds the lock, it's waiting behind a writer, which it must not overtake.
        if (LockKind.IsReader || !MayPassAt(now))
            return false;

        var queue = Stripe.FindQueue_NeedsGate(LockKind, Name);
        if (queue is null)
            return false;
        return queue.TryPass_NeedsGate(this, LockKind, entry.LeaseTerms, now, out step);
    }

    protected override Step ApplyFetchedTokens_NeedsGate(LockEntry entry, ExtendReply reply, TimeSpan sentAt, StoreFailure? failure)
    {
        if (reply.IsHeld)
            entry.OnExtended(sentAt);
        var rejected = _queue.OnFetched_NeedsGate(this, reply, failure, sentAt, Now);
        return AddRejections_NeedsGate(Step.None, rejected, failure);
    }

    protected override void OnTurnEnding_NeedsGate()
    {
        if (Group is not null)
            _queue.OnLost_NeedsGate(this);
    }

    protected override List<Waiter>? TakeOverdue_NeedsGate(StoreFailure? failure)
    {
        if (Group is null)
            return null;
        return failure is null ? _queue.TakeOverdue_NeedsGate(replied: this) : _queue.TakeOverdueAfterFailure_NeedsGate(this, failure);
    }

    protected override List<Waiter>? TakeFailed_NeedsGate(StoreFailure failure)
    {
        if (Group is null)
            return null;
        return _queue.OnFailed_NeedsGate(this, failure, CanWaitOut_NeedsGate(failure));
    }

    protected override bool HasWaiter_NeedsGate(Func<Waiter, bool> predicate) => Group is not null && _queue.HasWaiter_NeedsGate(predicate);

    private bool MayPassAt(TimeSpan now)
    {
        if (!Turn.MayPassAt(now) || CurrentStage != Stage.Held)
            return false;
        return HasTimeLeftAt(now) && !GetEntry_NeedsGate()!.IsPinned;
    }
}
