using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Speaks to Redis about one place of a <see cref="PermitQueue"/>, and later about its hold. It asks like any coordinator, but the
/// waiters belong to the queue, which decides about them.
/// </summary>
/// <remarks>
/// The hold passes between local waiters for its <see cref="Turn"/>, which begins again whenever a call for tokens finds that no other
/// process waits. No call is made only to find that out, so a hold that outlasts its turn goes back to Redis at once.
/// </remarks>
internal sealed class PermitCoordinator : LockCoordinator
{
    private PermitQueue _queue;
    private string? _how;
    private TimeSpan _leaseStartedAt;

    public PermitCoordinator(PermitQueue queue, WaiterGroup group, LockTable.Stripe stripe, LockKeys keys)
        : base(group.Kind, stripe, keys, group.Terms)
    {
        _queue = queue;
        Group = group;
        Node = new LinkedListNode<PermitCoordinator>(this);
    }

    /// <summary>The waiters that it works for. Null while a lease has its hold, and after it was given up.</summary>
    public WaiterGroup? Group { get; set; }

    public LinkedListNode<PermitCoordinator> Node { get; }

    /// <summary>The number of the latest waiter that may get the token of its grant.</summary>
    public long Arrivals { get; init; }

    /// <summary>Whether it has joined in front, to enter with a reader whose turn had come.</summary>
    public bool IsFollower { get; init; }

    /// <summary>The token with which Redis granted its hold.</summary>
    public long FirstToken { get; private set; }

    /// <summary>Whether its hold waits for a token.</summary>
    public bool IsIdle => CurrentStage == Stage.ToppingUp;

    public bool IsExclusive => !LockKind.HasSeveralHolders;

    /// <summary>Whether its hold may be named in a call for tokens. That call sets the full TTL, which must not prolong a longest hold.</summary>
    public bool MayFetch => IsIdle || (MayPassAt(Now) && Hold_NeedsGate()!.For.MaxHold is null);

    /// <summary>Whether its queue has a request for tokens in flight. Tests wait for the reply before they advance the clock.</summary>
    public bool AreTokensExpected => _queue.AreTokensExpected;

    protected override bool HadBlockedCaller => base.HadBlockedCaller || _queue.HadBlockedCaller;

    protected override ref WaiterList Waiters => ref Group is { } group ? ref group.Waiters : ref base.Waiters;

    /// <summary>Whether its hold may go to a waiter without another reply from Redis.</summary>
    public bool IsConfirmed => _how != LockResults.Local || Turn.IsReleaseConfirmed;

    /// <summary>Whether a lease of its hold would begin with at least half of the TTL.</summary>
    public bool HasTimeLeftAt(TimeSpan now) => Hold_NeedsGate() is { } hold && !hold.IsOverAt(now) && !hold.IsShortAt(now);

    /// <summary>
    /// Whether a request that is sent now should also confirm its hold. A confirmation is valid only for the budget, so a lease that has
    /// already run for longer probably wouldn't use it. Omitting such leases keeps the request small for a semaphore with many permits.
    /// </summary>
    public bool NeedsConfirmationAt(TimeSpan now) => IsIdle || now - _leaseStartedAt < LockKind.LocalPassBudget;

    /// <inheritdoc cref="Turn.NeedsAnswerAt"/>
    public bool NeedsAnswerAt(TimeSpan now) => !LockKind.IsReader && Turn.NeedsAnswerAt(now);

    public Step Begin_NeedsGate(bool inFront) => JoinQueue_NeedsGate(inFront);

    /// <summary>Its released hold passes on. The queue that requested it may be gone by now.</summary>
    public void PassIn_NeedsGate(PermitQueue queue, TimeSpan now)
    {
        _queue = queue;
        _how = LockResults.Local;
        Turn.OnReleased(now);
    }

    public void BecomeIdle_NeedsGate(WaiterGroup group)
    {
        Group = group;
        MoveTo_NeedsGate(Stage.ToppingUp);
    }

    public void Confirm_NeedsGate(bool othersWait, int waiters, TimeSpan sent, TimeSpan now) => Turn.Confirm(LockKind, othersWait, waiters, sent, now);

    /// <summary>Prevents its hold from passing to another waiter.</summary>
    public void StopPassing_NeedsGate() => Turn.End();

    public Step Give_NeedsGate(Waiter waiter, FencingToken token, int waiters, TimeSpan now)
    {
        if (_how != LockResults.Local)
            Turn.Begin(LockKind, waiters, now);
        _leaseStartedAt = now;
        return Give_NeedsGate(Hold_NeedsGate()!, waiter, token, _how, now);
    }

    /// <summary>Leaves the queue in Redis, or releases the idle hold. A grant that waits for replicas is given back afterwards.</summary>
    public Step GiveUp_NeedsGate() => IsIdle ? BeginRelease_NeedsGate(Hold_NeedsGate()!, answer: null) : LeaveQueue_NeedsGate();

    public override void Do(Step step)
    {
        // These come first. A place that was given up must have left before a caller goes on, and followers must join before
        // their reader can release.
        _queue.RunSteps();
        Run(step);
    }

    /// <summary>Runs one step that the queue has collected.</summary>
    public void Run(Step step) => base.Do(step);

    protected override Step StartTurn_NeedsGate(Hold hold, string? how)
    {
        if (Group is null)
            return base.StartTurn_NeedsGate(hold, how);

        (FirstToken, _how) = (hold.Tokens.Take().Value, how);
        MoveTo_NeedsGate(Stage.Held);
        var step = _queue.OnGranted_NeedsGate(this, hasWaited: how is not null, Now);
        return step.Ended is null ? step : Refuse_NeedsGate(step, step.Ended, failure: null);
    }

    protected override bool TryPass_NeedsGate(Hold hold, TimeSpan now, out Step step)
    {
        step = Step.Nothing;

        // A local reader that waits beside a reader waits for a writer, which must not be passed.
        return !LockKind.IsReader && MayPassAt(now)
            && Stripe.FindQueue_NeedsGate(LockKind, Name) is { } queue && queue.TryPass_NeedsGate(this, LockKind, hold.For, now, out step);
    }

    protected override Step ApplyFetchedTokens_NeedsGate(Hold hold, ExtendReply reply, TimeSpan sent, StoreFailure? failure)
    {
        if (reply.IsHeld)
            hold.Extended(sent);
        return Refuse_NeedsGate(Step.Nothing, _queue.OnFetched_NeedsGate(this, reply, failure, sent, Now), failure);
    }

    protected override void OnTurnEnding_NeedsGate()
    {
        if (Group is not null)
            _queue.OnLost_NeedsGate(this);
    }

    protected override List<Waiter>? TakeOverdue_NeedsGate(StoreFailure? failure) => Group is null ? null : _queue.TakeOverdue_NeedsGate(this, failure);

    protected override List<Waiter>? TakeFailed_NeedsGate(StoreFailure failure) =>
        Group is null ? null : _queue.OnFailed_NeedsGate(this, failure, WaitsOut_NeedsGate(failure));

    private bool MayPassAt(TimeSpan now) => Turn.MayPassAt(now) && CurrentStage == Stage.Held && HasTimeLeftAt(now) && !Hold_NeedsGate()!.IsPinned;
}
