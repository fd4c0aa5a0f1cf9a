using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Represents this process for one lock. It has the queue of the local waiters, and calls Redis on their behalf. (If several
/// callers can hold the lock at once, each hold has its own coordinator: see <see cref="PermitQueue"/>.) This file has the attempts and the ends of waits,
/// <c>LockCoordinator.Stages.cs</c> the stages, <c>LockCoordinator.Asking.cs</c> and <c>LockCoordinator.Staying.cs</c> the place in the queue in Redis,
/// <c>LockCoordinator.Holding.cs</c> the held lock, <c>LockCoordinator.Tokens.cs</c> its tokens, <c>LockCoordinator.Outages.cs</c> failed calls,
/// <c>LockCoordinator.Joint.cs</c> attempts for several locks, <c>LockCoordinator.Leaving.cs</c> the end without a waiter, and
/// <c>LockCoordinator.Steps.cs</c> runs the steps that they decide on.
/// </summary>
/// <remarks>
/// Each transition (<c>…_NeedsGate</c>) runs under the stripe's gate and returns a <see cref="Step"/>, which runs after the
/// gate was released. No call is sent and no wait is ended under the gate, so a call that fails at once never finds a half-finished transition. A
/// late answer, message or timer finds another stage, hold or id, and does nothing. Nothing is logged or measured under the gate,
/// because the timer needs it too.
/// </remarks>
internal partial class LockCoordinator : AcquireCall, ILocalQueue
{
    private readonly LockKind _kind;
    private readonly LockTable.Stripe _stripe;
    private LeaseTerms _terms;
    private string _id;
    private TimeSpan _sent;
    private ushort _reserved;
    private Hold? _hold;
    private TokenEstimator _grants;

    /// <summary>The end of another holder's lease, as far as it is known.</summary>
    private TimeSpan _holderUntil;

    private Turn _turn;
    private bool _othersWait;
    private bool _hadBlockedCaller;

    public LockCoordinator(LockKind kind, LockTable.Stripe stripe, LockKeys keys, LeaseTerms terms)
    {
        _kind = kind;
        _stripe = stripe;
        _terms = terms;
        _id = kind.NextId(terms.Owner);
        Keys = keys;
    }

    public override LockKeys Keys { get; }

    public override string Id => _id;

    /// <summary>The id, with a mark for acquire.lua if the caller is willing to wait.</summary>
    public override string Argument => _place is null ? _id : _id + "?";

    public override BatchedTerms Terms => new(LeaseClock.Milliseconds(_terms.Ttl), _reserved);

    public LockName Name => Keys.Name;

    /// <summary>Whether this coordinator represents all callers of the process.</summary>
    public bool IsShared => _kind.IsSharedInProcess;

    public LeaseHost Host => _kind.Host;

    public string Kind => Keys.IsMeasured ? _kind.Name : LockKinds.Unmeasured;

    public Hold? Session => _kind.Session;

    public ICallQueue Renewals => _kind.Store.Renewals;

    public TimingWheel Wheel => Host.Wheel;

    /// <summary>Sends the first attempt in place of the store. Null afterwards.</summary>
    public IFirstAttempt? FirstAttempt { get; set; }

    protected LockKind LockKind => _kind;

    protected LockTable.Stripe Stripe => _stripe;

    protected ref Turn Turn => ref _turn;

    protected TimeSpan Now => Host.Clock.Now;

    /// <summary>Whether a <see cref="BlockedThread"/> has ever joined. It may still wait for the steps.</summary>
    protected virtual bool HadBlockedCaller => _hadBlockedCaller;

    /// <summary>Whether a call is in progress whose result will show the state of the lock.</summary>
    private bool IsUnanswered => _stage is Stage.Attempting or Stage.Acknowledging or Stage.ToppingUp or Stage.Releasing || _place is { IsUnanswered: true };

    /// <summary>Whether a caller that does not wait can be refused without a call to Redis.</summary>
    public bool IsTaken_NeedsGate(TimeSpan now, out TimeSpan? expiresIn)
    {
        AssertGate();
        expiresIn = HolderExpiresIn_NeedsGate(now);
        return _stage switch
        {
            Stage.Held => _hold is { IsOver: false },
            Stage.Asking or Stage.ToppingUp => _outage is null,
            _ => false,
        };
    }

    /// <summary>Whether the coordinator is for this kind of lock. A name stands for only one kind at a time.</summary>
    public bool IsFor(LockKind kind) => kind == _kind;

    /// <exception cref="LockUnavailableException">The coordinator is for another kind of lock.</exception>
    public void ThrowIfNotFor(LockKind kind)
    {
        if (!IsFor(kind))
            throw MixedKinds.Exception(Name, _kind.Description, kind.Description);
    }

    /// <summary>Adds a waiter.</summary>
    public Step Join_NeedsGate(Waiter waiter, LeaseTerms terms, bool asksOnce)
    {
        waiter.Enter_NeedsGate(this, terms, asksOnce);
        _hadBlockedCaller |= BlockedThread.Current is not null;
        _abandonment?.HasNewCaller = true;
        var step = _stage != Stage.Attempting || Waiters.Count > 0 ? Step.CountWaiter(Waiters.Count) : Step.Nothing;
        Waiters.Add(waiter);
        return step;
    }

    /// <summary>The first step, for the first waiter.</summary>
    public Step Begin_NeedsGate() => IsShared || Waiters.First!.AsksOnce ? Step.Attempt() : JoinQueue_NeedsGate();

    private void Attempt()
    {
        _sent = Now;
        _reserved = TokensWanted();
        (var first, FirstAttempt) = (FirstAttempt, null);
        if (first is null)
            _kind.Store.Acquires.Send(this);
        else
            first.Send(this);
    }

    // Opening the connection may take longer than a short TTL, so the lease counts from the time at which the connection
    // was open.
    public override void OnSending(TimeSpan now)
    {
        _sent = now;
        if (IsShared)
            return;
        lock (_stripe.Gate)
            _place?.OnSent(now);
    }

    public override void ChangeId()
    {
        lock (_stripe.Gate)
            _id = _kind.NextId(_terms.Owner);
    }

    public override void OnFewerTokens(int tokens) => _reserved = (ushort)tokens;

    protected override void OnReply(AskReply reply)
    {
        if (_stage != Stage.Attempting)
        {
            HandleAskReply(_id, joins: true, _sent, reply);
            return;
        }

        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        Step step;
        lock (_stripe.Gate)
        {
            step = reply.Result == AskResult.Granted
                ? StartHold_NeedsGate(_id, _sent, reply.Number, _reserved, how: null)
                : HandleConflict_NeedsGate(Now + TimeSpan.FromMilliseconds(reply.Number));
        }

        Do(step);
    }

    public override void OnFailure(StoreFailure failure)
    {
        if (_stage != Stage.Attempting)
            HandleAskFailure(_id, joins: true, failure, Deadline);
        else if (failure.MayHaveRun && _kind.Store.KeepsUnansweredGrants)
            _ = AskAfterAsync(_id, failure);
        else
            FailAttempt(failure);
    }

    public void TimeOut(Waiter waiter)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(this))
                return;

            if (Failure is null && NeedsAnswer_NeedsGate(out step))
            {
                waiter.AsksOnce = true;
            }
            else
            {
                Waiters.Remove(waiter);
                step = Refuse_NeedsGate(LeaveIfUnused_NeedsGate(), [waiter], Failure);
            }
        }

        Do(step);
    }

    /// <summary>Whether a wait that ends now must be decided by the next answer.</summary>
    /// <param name="ask">The step that requests this answer, unless a call is in progress.</param>
    public bool NeedsAnswer_NeedsGate(out Step ask)
    {
        // While a call is in progress, it is unknown whether the lock is held. A conflict must not rest on an old answer either,
        // because Redis may have gone away or lost the lock since.
        var needsAnswer = IsUnanswered || (_place is { } place && place.IsOutdatedAt(Now));
        ask = needsAnswer ? AskUnlessUnanswered_NeedsGate() : Step.Nothing;
        return needsAnswer;
    }

    /// <summary>Adds waiters to a step that end with the failure, or without one with a conflict.</summary>
    public Step Refuse_NeedsGate(Step step, List<Waiter>? ended, StoreFailure? failure) =>
        step with { Ended = ended, Failure = failure, ExpiresIn = HolderExpiresIn_NeedsGate(Now) };

    public void Cancel(Waiter waiter, CancellationToken cancellation)
    {
        if (TryRemove(waiter))
            waiter.Fail(new OperationCanceledException(cancellation));
    }

    /// <summary>The table is closing: all waits end. If an acquire in progress is granted the lock, it gives the lock back.</summary>
    public void Close(StoreFailure failure)
    {
        Step step;
        lock (_stripe.Gate)
            step = FailWaiters_NeedsGate(failure, LeaveQueue_NeedsGate());
        Do(step);
    }

    /// <summary>Removes a waiter, whose wait the calling code must then end. Returns false if it is not in this queue.</summary>
    private bool TryRemove(Waiter waiter)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(this))
                return false;
            Waiters.Remove(waiter);
            step = LeaveIfUnused_NeedsGate();
        }

        Do(step);
        return true;
    }

    private TimeSpan? HolderExpiresIn_NeedsGate(TimeSpan now) => (_hold?.Until ?? _holderUntil) is var until && until > now ? until - now : null;

    private Step HandleConflict_NeedsGate(TimeSpan holderUntil)
    {
        _outage = null;
        _holderUntil = holderUntil;
        var refused = TakeOverdue_NeedsGate(failure: null);
        return Refuse_NeedsGate(Waiters.Count > 0 ? JoinQueue_NeedsGate() : Forget_NeedsGate(), refused, failure: null);
    }

    private Step ContinueOrForget_NeedsGate()
    {
        if (Waiters.First is not { } next)
            return Forget_NeedsGate();
        if (!next.AsksOnce)
            return JoinQueue_NeedsGate();

        MoveTo_NeedsGate(Stage.Attempting);
        _terms = next.Terms;
        _id = _kind.NextId(_terms.Owner);
        return Step.Attempt();
    }

    private Step Forget_NeedsGate()
    {
        MoveTo_NeedsGate(Stage.Gone);
        DropPlace_NeedsGate();
        _stripe.Remove_NeedsGate(this);
        return Step.Nothing;
    }

    private Step FailWaiters_NeedsGate(StoreFailure failure, Step step) => step with { Ended = TakeFailed_NeedsGate(failure), Failure = failure };

    /// <summary>A call was answered, or it has failed. Removes the waiters that do not wait for another one.</summary>
    protected virtual List<Waiter>? TakeOverdue_NeedsGate(StoreFailure? failure) => Waiters.RemoveAll(static waiter => waiter.AsksOnce);

    /// <summary>The coordinator cannot go on. Removes the waiters that get its failure.</summary>
    protected virtual List<Waiter>? TakeFailed_NeedsGate(StoreFailure failure) => Waiters.RemoveAll(static _ => true);
}
