using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Acquires, waits for and releases one lock on behalf of this process. It has the queue of local waiters, and calls Redis for them. If multiple
/// callers can hold the lock concurrently, each lock entry has a separate coordinator (see <see cref="PermitQueue"/>).
/// </summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>turn</em> is the period for which
/// this process keeps the lock and passes it between local callers. A <em>stripe</em> is a partition of the lock table, and its <em>gate</em> is the
/// in-process lock that guards its coordinators.
/// </para>
/// <para>
/// The coordinator is a state machine, whose stages are shown at <see cref="Stage"/>. It attempts to acquire the lock, waits in the queue in Redis if
/// the lock is held, gives the lock entry to one local waiter after another, and releases it. When it has neither a waiter nor an entry, it's removed
/// from the <see cref="LockTable"/> and never reused. This file contains the acquire attempts, timeouts and cancellations. Each of the other files
/// contains one further part, and starts with a summary.
/// </para>
/// <para>
/// A waiter is <em>overdue</em> if it accepts only the result of the call in progress (<see cref="Waiter.IsLastAttempt"/>), because it has timed out
/// or doesn't wait at all.
/// </para>
/// <para>The following invariants apply:</para>
/// <list type="bullet">
/// <item>Each transition (<c>…_NeedsGate</c>) runs under the stripe's gate and returns a <see cref="Step"/>, which runs after the gate is released.</item>
/// <item>No call is sent and no wait is completed under the gate, so a call that fails synchronously never observes a partial transition.</item>
/// <item>Nothing is logged or measured under the gate, because the timer thread needs the gate too.</item>
/// <item>The coordinator has one current lease ID, and at most one lock entry and one queue entry.</item>
/// <item>A late reply, message or timer finds a different stage, entry or ID. It completes no wait, but can cause its ID to be removed from Redis.</item>
/// </list>
/// </remarks>
internal partial class LockCoordinator : AcquireCall, ILocalQueue
{
    private readonly LockKind _kind;
    private readonly LockTable.Stripe _stripe;
    private LeaseTerms _terms;
    private string _id;

    /// <summary>The time at which the latest call to <c>acquire.lua</c> was sent.</summary>
    private TimeSpan _sentAt;

    /// <summary>The number of fencing tokens that the latest call to <c>acquire.lua</c> reserves if it acquires the lock.</summary>
    private ushort _reservedTokenCount;

    private LockEntry? _entry;
    private TokenEstimator _tokenEstimator;

    /// <summary>The time at which another holder's lease expires, as last reported by Redis.</summary>
    private TimeSpan _holderExpiresAt;

    private Turn _turn;

    /// <summary>Indicates whether another process is waiting for the lock, according to the last token request.</summary>
    private bool _isOtherProcessWaiting;

    private bool _mayHaveBlockedCaller;

    public LockCoordinator(LockKind kind, LockTable.Stripe stripe, LockKeys keys, LeaseTerms terms)
    {
        _kind = kind;
        _stripe = stripe;
        _terms = terms;
        _id = kind.CreateLeaseId(terms.Owner);
        Keys = keys;
    }

    public override LockKeys Keys { get; }

    public override string Id => _id;

    /// <summary>Gets the lease ID, followed by a question mark if <c>acquire.lua</c> should add it to the queue when the lock is held.</summary>
    public override string Argument => _queueEntry is null ? _id : _id + "?";

    public override BatchedTerms Terms => new(LeaseClock.ToMilliseconds(_terms.Ttl), _reservedTokenCount);

    public LockName Name => Keys.Name;

    /// <summary>Gets whether this coordinator represents all callers in the process.</summary>
    public bool IsShared => _kind.IsSharedInProcess;

    public LeaseHost Host => _kind.Host;

    public string Kind => Keys.IsMeasured ? _kind.Name : LockKinds.Unmeasured;

    public LockEntry? Session => _kind.Session;

    public ICallQueue Renewals => _kind.Store.Renewals;

    public TimingWheel Wheel => Host.Wheel;

    /// <summary>Gets or sets the object that sends the first attempt instead of the store. It's reset to null after that attempt.</summary>
    public IFirstAttempt? FirstAttempt { get; set; }

    protected LockKind LockKind => _kind;

    protected LockTable.Stripe Stripe => _stripe;

    protected ref Turn Turn => ref _turn;

    protected TimeSpan Now => Host.Clock.Now;

    /// <summary>Gets whether a <see cref="BlockedThread"/> has ever joined the queue. That thread might still be waiting for a step to run.</summary>
    public override bool MayHaveBlockedCaller => _mayHaveBlockedCaller;

    /// <summary>Gets whether a call is in progress whose reply will reveal the state of the lock.</summary>
    private bool HasPendingCall =>
        _stage is Stage.Attempting or Stage.Acknowledging or Stage.FetchingTokens or Stage.Releasing || _queueEntry is { HasPendingCall: true };

    private bool IsLastReplyOutdated => _queueEntry is { } queueEntry && queueEntry.IsOutdatedAt(Now);

    /// <summary>Returns whether the lock is known to be held, so that a caller that doesn't wait can fail without a call to Redis.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="expiresIn">Receives the remaining TTL of the holder's lease, or null if it's unknown.</param>
    public bool IsKnownToBeHeld_NeedsGate(TimeSpan now, out TimeSpan? expiresIn)
    {
        AssertGate();
        expiresIn = GetHolderTtl_NeedsGate(now);
        return _stage switch
        {
            Stage.Held => _entry is { IsInvalid: false },
            Stage.Waiting or Stage.FetchingTokens => _outage is null,
            _ => false,
        };
    }

    /// <summary>Returns whether the coordinator is for the specified lock type. A name can be used for only one lock type at a time.</summary>
    public bool IsFor(LockKind kind) => kind == _kind;

    /// <summary>Verifies that the coordinator is for the specified lock type.</summary>
    /// <exception cref="LockUnavailableException">The coordinator is for a different lock type.</exception>
    public void ThrowIfNotFor(LockKind kind)
    {
        if (!IsFor(kind))
            throw LockTypeMismatch.CreateException(Name, _kind.Description, kind.Description);
    }

    /// <summary>Adds a waiter. The returned step only records the queue length, so a new coordinator also needs <see cref="Start_NeedsGate"/>.</summary>
    public Step Join_NeedsGate(Waiter waiter, LeaseTerms terms, bool isLastAttempt)
    {
        waiter.Enter_NeedsGate(this, terms, isLastAttempt);
        _mayHaveBlockedCaller |= BlockedThread.Current is not null;
        _abandonedRequest?.HasNewCaller = true;
        var hasToQueue = _stage != Stage.Attempting || Waiters.Count > 0;
        var step = hasToQueue ? Step.RecordWaiterMetric(Waiters.Count) : Step.None;
        Waiters.Add(waiter);
        return step;
    }

    /// <summary>Returns the first step of a new coordinator, after its first waiter has joined.</summary>
    public Step Start_NeedsGate()
    {
        // A waiter for a lock with multiple holders skips the attempt, because its call to join the queue also acquires an available lock.
        if (IsShared || Waiters.First!.IsLastAttempt)
            return Step.Attempt();
        return JoinQueue_NeedsGate();
    }

    private void SendAttempt()
    {
        _sentAt = Now;
        _reservedTokenCount = EstimateTokenCount();
        var firstAttempt = FirstAttempt;
        FirstAttempt = null;
        if (firstAttempt is null)
            _kind.Store.Acquires.Send(this);
        else
            firstAttempt.Send(this);
    }

    // Opening the connection can take longer than a short TTL, so the lease is measured from the time at which the call is actually sent. An unshared
    // coordinator also uses this call to join the queue (see SendJoin), so it records the time in its queue entry too.
    public override void OnSending(TimeSpan now)
    {
        _sentAt = now;
        if (IsShared)
            return;
        lock (_stripe.Gate)
            _queueEntry?.OnSent(now);
    }

    public override void ChangeId()
    {
        lock (_stripe.Gate)
            _id = _kind.CreateLeaseId(_terms.Owner);
    }

    public override void OnFewerTokens(int tokenCount) => _reservedTokenCount = (ushort)tokenCount;

    protected override void OnReply(AcquireReply reply)
    {
        // In any other stage, the reply is for the batched call that SendJoin sent.
        if (_stage != Stage.Attempting)
        {
            HandlePollReply(_id, joinsQueue: true, _sentAt, reply);
            return;
        }

        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        Step step;
        lock (_stripe.Gate)
        {
            if (reply.Status == AcquireStatus.Granted)
                step = HandleGrant_NeedsGate(_id, _sentAt, reply.FirstToken, _reservedTokenCount, handoffKind: null);
            else
                step = HandleConflict_NeedsGate(Now + reply.HolderTtl);
        }

        Execute(step);
    }

    public override void OnFailure(StoreFailure failure)
    {
        if (_stage != Stage.Attempting)
            HandlePollFailure(_id, joinsQueue: true, failure, Deadline);
        else if (_kind.Store.CanRecoverLostReplies && LostReplyRetry.CanRetry(failure, Host.Clock, Deadline))
            _ = RecoverLostReplyAsync(_id, failure);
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

            if (MustAwaitReply_NeedsGate(waiter, out step))
            {
                waiter.IsLastAttempt = true;
            }
            else
            {
                Waiters.Remove(waiter);
                var leaveStep = LeaveIfNoWaiters_NeedsGate();
                step = AddRejections_NeedsGate(leaveStep, [waiter], OutageFailure);
            }
        }

        Execute(step);
    }

    /// <summary>
    /// Returns whether a waiter that times out now becomes overdue. During an outage it doesn't, because it receives the outage's failure instead.
    /// If the calls fail only because this process is overloaded, a request waits for the retry that is already scheduled.
    /// </summary>
    /// <param name="waiter">The waiter.</param>
    /// <param name="poll">The step that requests the reply for the overdue waiter. It does nothing if a call is already in progress.</param>
    public bool MustAwaitReply_NeedsGate(Waiter waiter, out Step poll)
    {
        poll = Step.None;
        if (_outage is { Failure: not null } outage)
            return waiter.IsRequest && outage.IsOverload;
        return NeedsReply_NeedsGate(out poll);
    }

    /// <summary>Returns whether the state of the lock is unknown until the next reply.</summary>
    /// <param name="poll">The step that requests that reply. It does nothing if a call is already in progress.</param>
    public bool NeedsReply_NeedsGate(out Step poll)
    {
        // While a call is in progress, it's unknown whether the lock is held. A conflict must not be based on an old reply either, because Redis
        // might have become unavailable or lost the lock since then.
        var needsReply = HasPendingCall || IsLastReplyOutdated;
        poll = needsReply ? EnsurePendingCall_NeedsGate() : Step.None;
        return needsReply;
    }

    /// <summary>Adds waiters to a step, which completes them with <paramref name="failure"/>, or with a conflict if it's null.</summary>
    public Step AddRejections_NeedsGate(Step step, List<Waiter>? rejected, StoreFailure? failure) =>
        step with { RejectedWaiters = rejected, Failure = failure, ExpiresIn = GetHolderTtl_NeedsGate(Now) };

    public void Cancel(Waiter waiter, CancellationToken cancellation)
    {
        if (TryRemove(waiter))
            waiter.Fail(new OperationCanceledException(cancellation));
    }

    /// <summary>Fails all waiters because the lock table is closing. If a pending attempt acquires the lock, the lock is released again.</summary>
    public void Close(StoreFailure failure)
    {
        Step step;
        lock (_stripe.Gate)
        {
            var leaveStep = LeaveQueue_NeedsGate();
            step = FailWaiters_NeedsGate(failure, leaveStep);
        }

        Execute(step);
    }

    /// <summary>Removes a waiter, or returns false if it isn't in this queue. The calling code must then complete the wait.</summary>
    private bool TryRemove(Waiter waiter)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(this))
                return false;
            Waiters.Remove(waiter);
            step = LeaveIfNoWaiters_NeedsGate();
        }

        Execute(step);
        return true;
    }

    private TimeSpan? GetHolderTtl_NeedsGate(TimeSpan now)
    {
        var expiresAt = _entry?.ExpiresAt ?? _holderExpiresAt;
        return expiresAt > now ? expiresAt - now : null;
    }

    /// <summary>Rejects the overdue waiters after an attempt found the lock held, and joins the queue in Redis for the others.</summary>
    private Step HandleConflict_NeedsGate(TimeSpan holderExpiresAt)
    {
        _holderExpiresAt = holderExpiresAt;
        RecordIfLate_NeedsGate(_sentAt);
        var rejected = TakeOverdue_NeedsGate(failure: null);
        _outage = null;
        Step next;
        if (Waiters.Count > 0)
            next = JoinQueue_NeedsGate();
        else
            next = Retire_NeedsGate();
        return AddRejections_NeedsGate(next, rejected, failure: null);
    }

    /// <summary>Requests the lock for the next waiter, or retires the coordinator if there's none.</summary>
    private Step ContinueOrRetire_NeedsGate()
    {
        if (Waiters.First is not { } next)
            return Retire_NeedsGate();
        if (!next.IsLastAttempt)
            return JoinQueue_NeedsGate();

        MoveTo_NeedsGate(Stage.Attempting);
        _terms = next.Terms;
        _id = _kind.CreateLeaseId(_terms.Owner);
        return Step.Attempt();
    }

    /// <summary>Removes the coordinator from the lock table permanently.</summary>
    private Step Retire_NeedsGate()
    {
        MoveTo_NeedsGate(Stage.Removed);
        DropQueueEntry_NeedsGate();
        _stripe.Remove_NeedsGate(this);
        return Step.None;
    }

    /// <summary>Removes the waiters that receive <paramref name="failure"/>, and adds them to <paramref name="step"/>, which fails them.</summary>
    private Step FailWaiters_NeedsGate(StoreFailure failure, Step step)
    {
        var failed = TakeFailed_NeedsGate(failure);
        return step with { RejectedWaiters = failed, Failure = failure };
    }

    /// <summary>Removes and returns the waiters that don't wait for another call. Called when a call has completed or failed.</summary>
    protected virtual List<Waiter>? TakeOverdue_NeedsGate(StoreFailure? failure) => Waiters.RemoveAll(SelectOverdue_NeedsGate(failure));

    /// <summary>Removes and returns the waiters that receive <paramref name="failure"/>. Called when the coordinator can't continue.</summary>
    protected virtual List<Waiter>? TakeFailed_NeedsGate(StoreFailure failure) => Waiters.RemoveAll(static _ => true);
}
