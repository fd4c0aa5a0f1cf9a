using RedisLocking.Leases;
using RedisLocking.Locks;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Represents this process for one lock. It has the queue of the local waiters, and calls Redis on their behalf. (If several
/// callers can hold the lock at once, each caller has its own coordinator.) This file has the attempts and the ends of waits,
/// <c>LockCoordinator.Asking.cs</c> the place in the queue in Redis, <c>LockCoordinator.Holding.cs</c> the held lock,
/// <c>LockCoordinator.Outages.cs</c> failed calls, and <c>LockCoordinator.Steps.cs</c> runs the steps that they decide on.
/// </summary>
/// <remarks>
/// <code>
///                granted                    released, with a local waiter
///   Attempting ──────────► Held ─► Releasing ────────────► Attempting or Asking
///       │ conflict         ▲  ▲ │      │ no local waiter
///       ▼        granted   │  │ └ next local waiter, without a round trip
///     Asking ──────────────┘  │        ▼
///     (queued in Redis)   ToppingUp   Gone
///                         (fetches tokens for more local waiters)
///
///   If replicas must acknowledge a grant:
///                              enough replicas have it
///   granted ──► Acknowledging ─────────────────────────► Held
///                     │ too few replicas: all local waiters get the failure
///                     └──► Releasing (for an upgrade, Gone: it becomes the reader again)
/// </code>
/// <para>
/// Acknowledging is a part of the call that was granted. Callers that join in the meantime, or whose wait ends, share its
/// outcome. Cancelled callers leave. If the TTL of the grant ends before the acknowledgement, the attempt has failed.
/// After a failed attempt, callers with time left go on in the stage Asking.
/// </para>
/// <para>
/// Each transition (<c>…_NeedsGate</c>) runs under the stripe's gate and returns a <see cref="Step"/>, which runs after the
/// gate was released. No call is sent and no wait is ended under the gate, so a call that fails at once never finds a half-finished transition. A
/// late answer, message or timer finds another stage, hold or id, and does nothing. Nothing is logged or measured under the gate,
/// because the timer needs it too.
/// </para>
/// </remarks>
internal sealed partial class LockCoordinator : BatchedCall, ILocalQueue
{
    // acquire.lua inverts this bit of its answer if another provider uses a different number of permits.
    private const long OtherPermitCount = 1L << 62;

    private readonly LockKind _kind;
    private readonly LockTable.Stripe _stripe;
    private WaiterList _waiters;
    private Stage _stage = Stage.Attempting;
    private LeaseTerms _terms;
    private string _id;
    private TimeSpan _sent;
    private ushort _reserved;
    private Hold? _hold;
    private TokenEstimator _grants;

    /// <summary>
    /// While the lock is held, this is the time until which it may pass inside the process although other processes wait.
    /// Otherwise it is the end of the holder's lease, as far as it is known.
    /// </summary>
    private TimeSpan _until;
    private bool _othersWait;

    public LockCoordinator(LockKind kind, LockTable.Stripe stripe, LockKeys keys, LeaseTerms terms)
    {
        _kind = kind;
        _stripe = stripe;
        _terms = terms;
        _id = kind.NextId(terms.Owner);
        Keys = keys;
    }

    private enum Stage : byte
    {
        Attempting,
        Asking,
        Acknowledging,
        Held,
        ToppingUp,
        Releasing,
        Gone,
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

    public string Kind => _kind.Name;

    public Hold? Session => _kind.Session;

    public ICallQueue Renewals => _kind.Store.Renewals;

    public TimingWheel Wheel => Host.Wheel;

    private TimeSpan Now => Host.Clock.Now;

    /// <summary>Whether a call is in progress whose result will show the state of the lock.</summary>
    private bool IsUnanswered => _stage is Stage.Attempting or Stage.Acknowledging or Stage.ToppingUp or Stage.Releasing || _place is { IsUnanswered: true };

    /// <summary>Whether a caller that does not wait can be refused without a call to Redis.</summary>
    public bool IsTaken_NeedsGate(TimeSpan now, out TimeSpan? expiresIn)
    {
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
        var step = _stage != Stage.Attempting || _waiters.Count > 0 ? Step.CountWaiter(_waiters.Count) : Step.Nothing;
        _waiters.Add(waiter);
        return step;
    }

    /// <summary>The first step, for the first waiter.</summary>
    public Step Begin_NeedsGate() => IsShared || _waiters.First!.AsksOnce ? Step.Attempt() : JoinQueue_NeedsGate();

    private void Attempt()
    {
        _sent = Now;
        _reserved = TokensWanted();
        _kind.Store.Acquires.Send(this);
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

    public override void OnReply(long reply)
    {
        var hasOtherPermitCount = (reply < 0) != ((reply & OtherPermitCount) != 0);
        if (hasOtherPermitCount)
            reply ^= OtherPermitCount;
        if (_stage != Stage.Attempting)
        {
            HandleAskReply(_id, joins: true, _sent, tokens: 1, AskReply.From(reply, hasOtherPermitCount));
            return;
        }

        if (hasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        Step step;
        lock (_stripe.Gate)
        {
            step = reply > 0
                ? StartHold_NeedsGate(_id, LeaseClock.Deadline(_sent, _terms.Ttl), reply, _reserved, how: null)
                : HandleConflict_NeedsGate(Now + TimeSpan.FromMilliseconds(-reply));
        }

        Do(step);
    }

    /// <summary>The lock was taken together with others, by a call that was sent at <paramref name="sent"/>.</summary>
    public void OnGrantedWithOthers(TimeSpan sent, long token)
    {
        Step step;
        lock (_stripe.Gate)
            step = StartHold_NeedsGate(_id, LeaseClock.Deadline(sent, _terms.Ttl), token, tokens: 1, how: null);
        Do(step);
    }

    /// <summary>The lock was not taken together with others, because another one refused them. This says nothing about this lock.</summary>
    public void Withdraw(Waiter waiter)
    {
        Step step;
        bool waited;
        lock (_stripe.Gate)
        {
            waited = _waiters.Remove(waiter);
            step = ContinueOrForget_NeedsGate();
        }

        if (waited)
            waiter.End(LockAttempt.Conflict(holderExpiresIn: null));
        Do(step);
    }

    /// <summary>The call for several locks has failed.</summary>
    public void OnFailure(StoreFailure failure, TimeSpan deadline)
    {
        Deadline = deadline;
        OnFailure(failure);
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

            // While a call is in progress, it is unknown whether the lock is held. The answer will end the wait.
            var failure = _outage?.Failure;
            if (IsUnanswered && failure is null)
            {
                waiter.AsksOnce = true;
                return;
            }

            _waiters.Remove(waiter);
            step = LeaveIfUnused_NeedsGate() with { Ended = [waiter], Failure = failure, ExpiresIn = HolderExpiresIn_NeedsGate(Now) };
        }

        Do(step);
    }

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
            _waiters.Remove(waiter);
            step = LeaveIfUnused_NeedsGate();
        }

        Do(step);
        return true;
    }

    private ushort TokensWanted() => _grants.TokensWanted(here: Math.Max(_waiters.Count, 1 + (_waiters.First?.Followers ?? 0)));

    private TimeSpan? HolderExpiresIn_NeedsGate(TimeSpan now) => (_hold?.Until ?? _until) is var until && until > now ? until - now : null;

    private Step HandleConflict_NeedsGate(TimeSpan holderUntil)
    {
        _outage = null;
        _until = holderUntil;
        var refused = _waiters.RemoveAll(static waiter => waiter.AsksOnce);
        var step = _waiters.Count > 0 ? JoinQueue_NeedsGate() : Forget_NeedsGate();
        return step with { Ended = refused, ExpiresIn = HolderExpiresIn_NeedsGate(Now) };
    }

    private Step ContinueOrForget_NeedsGate()
    {
        if (_waiters.First is not { } next)
            return Forget_NeedsGate();
        if (!next.AsksOnce)
            return JoinQueue_NeedsGate();

        _stage = Stage.Attempting;
        _terms = next.Terms;
        _id = _kind.NextId(_terms.Owner);
        return Step.Attempt();
    }

    private Step LeaveIfUnused_NeedsGate() => _waiters.Count == 0 ? LeaveQueue_NeedsGate() : Step.Nothing;

    /// <summary>No caller in this process waits any more. A call in progress or a held lock ends on its own.</summary>
    private Step LeaveQueue_NeedsGate()
    {
        if (_stage != Stage.Asking)
            return Step.Nothing;
        var joinMayBeLate = _place!.JoinMayBeLate;
        Forget_NeedsGate();
        return joinMayBeLate ? Step.Sweep(_id) : Step.Leave(_id);
    }

    private Step Forget_NeedsGate()
    {
        _stage = Stage.Gone;
        DropPlace_NeedsGate();
        _stripe.Remove_NeedsGate(this);
        return Step.Nothing;
    }

    private Step FailWaiters_NeedsGate(StoreFailure failure, Step step) => step with { Ended = _waiters.RemoveAll(static _ => true), Failure = failure };
}
