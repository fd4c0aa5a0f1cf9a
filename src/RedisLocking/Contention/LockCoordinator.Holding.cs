using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions for a held lock. The coordinator gives the lock entry to one local waiter after another, and releases the lock in Redis
/// when no local waiter can have it next.
/// </summary>
internal partial class LockCoordinator : IHoldOwner
{
    /// <summary>
    /// The result of the previous lease's release, while the entry waits for fencing tokens. It's completed when the entry gets a new lease or is
    /// released in Redis. It therefore indicates whether Redis still had the lock, and a provider that is being disposed waits for the entry.
    /// </summary>
    private TaskCompletionSource<bool>? _openRelease;

    /// <summary>Gets whether the previous holder is still waiting for the result of its release.</summary>
    public bool HasOpenRelease => _openRelease is not null;

    /// <summary>
    /// Gets how long a new entry is known to be valid. In a session, this is the session's TTL, as the remarks of <see cref="Hold"/> explain.
    /// </summary>
    private TimeSpan FirstTtl => Session?.Ttl ?? _terms.Ttl;

    /// <summary>Creates a lock entry and a lease for an ID that holds the lock in Redis but that this coordinator didn't acquire.</summary>
    public RedisLease Adopt(string leaseId, TimeSpan until, FencingToken token)
    {
        Hold hold;
        RedisLease lease;
        lock (_stripe.Gate)
        {
            _id = leaseId;
            MoveTo_NeedsGate(Stage.Held);
            _hold = hold = new Hold(this, leaseId, _terms, until);
            lease = NewLease_NeedsGate(hold, token, Now);
        }

        hold.GiveTo(lease);
        return lease;
    }

    public Hold? Hold_NeedsGate() => _hold;

    public Task<bool> PinAsync(Hold hold, TimeSpan ttl) => _kind.PinAsync(Keys, hold.Id, ttl);

    public Condition? PinnedBy(Hold hold) => _kind.PinnedBy(Keys, hold.Id);

    public Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl) => _kind.DetachAsync(hold, ttl);

    public void Release(Hold hold, TaskCompletionSource<bool> answer)
    {
        Step step;
        var hasPassed = false;
        lock (_stripe.Gate)
        {
            // The permit queue might have been created after this entry was acquired.
            _hadBlockedCaller |= _stripe.FindQueue_NeedsGate(_kind, Name) is { HadBlockedCaller: true };
            var now = Now;
            if (_hold != hold)
            {
                // The entry was lost, but its ID might still be in Redis and must be deleted.
                step = Step.Release(hold, answer);
            }
            else if (!TryPass_NeedsGate(hold, now, out step))
            {
                step = BeginRelease_NeedsGate(hold, answer);
            }
            else if (_stage == Stage.ToppingUp && (IsShared || !_turn.IsReleaseConfirmed))
            {
                // After the budget has expired, only Redis can confirm that the lease still held the lock.
                _openRelease = answer;
            }
            else
            {
                hasPassed = true;
            }
        }

        if (hasPassed)
            ConfirmPass(hold, answer);
        Do(step);
    }

    private void ConfirmPass(Hold hold, TaskCompletionSource<bool> answer)
    {
        Host.Released(hold, stillOurs: true);
        answer.SetResult(true);
    }

    private TaskCompletionSource<bool>? TakeOpenRelease_NeedsGate()
    {
        var answer = _openRelease;
        _openRelease = null;
        return answer;
    }

    /// <summary>Called when the release has completed, or when it has failed and the ID is being swept.</summary>
    public void OnReleased(Hold hold) => EndTurn(hold);

    /// <summary>Ensures that the entry's ID is removed from Redis when it's unknown whether the release ran.</summary>
    public void Sweep(Hold hold) => _kind.SweepReleased(Keys, hold.Id);

    public void OnLost(Hold hold)
    {
        // During a shutdown, the lock must remain in Redis while its holder works, so the coordinator keeps the entry until it's released. Otherwise,
        // a late message or reply about the acquisition would look like an unused grant, and the lock would be released.
        lock (_stripe.Gate)
        {
            if (hold.Loss == LossCause.Shutdown && _stage == Stage.Held)
                return;
        }

        EndTurn(hold);
    }

    private void EndTurn(Hold hold)
    {
        Step step;
        TaskCompletionSource<bool>? answer;
        lock (_stripe.Gate)
        {
            if (_hold != hold)
                return;
            OnTurnEnding_NeedsGate();
            _hold = null;
            answer = TakeOpenRelease_NeedsGate();
            step = ContinueOrForget_NeedsGate();
        }

        _kind.Wake.Remove(hold.Id);

        // An entry that is lost between two leases has no holder to release it.
        if (answer is not null)
            Do(Step.Release(hold, answer));
        Do(step);
    }

    /// <summary>Called before the coordinator removes an entry that was released or lost.</summary>
    protected virtual void OnTurnEnding_NeedsGate()
    {
    }

    private Step StartHold_NeedsGate(string id, TimeSpan sent, long token, int tokens, string? how)
    {
        var hold = new Hold(this, id, _terms, LeaseClock.Deadline(sent, FirstTtl)) { IsContended = how is not null };
        if (hold.IsOver)
            return FailLateGrant_NeedsGate();

        DropPlace_NeedsGate();
        _hold = hold;
        _hold.Tokens = new HoldTokens(token, tokens);
        _grants.Begin();
        _turn.OnGranted(_kind, sent, Now);
        _othersWait = false;
        _holderUntil = TimeSpan.Zero;
        if (_kind.Acks is null)
            return AcceptGrant_NeedsGate(hold, how);

        MoveTo_NeedsGate(Stage.Acknowledging);
        return Step.Acknowledge(hold, how);
    }

    private Step AcceptGrant_NeedsGate(Hold hold, string? how)
    {
        _outage = null;
        return StartTurn_NeedsGate(hold, how);
    }

    protected virtual Step StartTurn_NeedsGate(Hold hold, string? how)
    {
        var now = Now;
        _turn.Begin(_kind, Waiters.Count, now);
        var step = GiveToNext_NeedsGate(hold, how, now);

        // If no caller received the lock, don't report a conflict to the overdue waiters. They try again after the entry is released.
        return step.What == Step.Kind.Give ? Refuse_NeedsGate(step, TakeOverdue_NeedsGate(failure: null), failure: null) : step;
    }

    protected Step Give_NeedsGate(Hold hold, Waiter waiter, FencingToken token, string? how, TimeSpan now)
    {
        MoveTo_NeedsGate(Stage.Held);
        _turn.CountGrant();
        return Step.Give(hold, NewLease_NeedsGate(hold, token, now), waiter, how, TakeOpenRelease_NeedsGate());
    }

    private RedisLease NewLease_NeedsGate(Hold hold, FencingToken token, TimeSpan now)
    {
        var lease = _kind.NewLease(hold, token, _grants.Next());
        lease.GrantedAt = now;
        Host.CountUnreleased();
        return lease;
    }

    protected Step BeginRelease_NeedsGate(Hold hold, TaskCompletionSource<bool>? answer)
    {
        MoveTo_NeedsGate(Stage.Releasing);
        return Step.Release(hold, answer ?? TakeOpenRelease_NeedsGate());
    }

    /// <summary>Releases an entry that no caller in this process can use.</summary>
    private Step GiveBack_NeedsGate(Hold hold)
    {
        if (!_kind.IsLeftUnlessTaken)
            return BeginRelease_NeedsGate(hold, answer: null);

        _hold = null;
        Forget_NeedsGate();
        return Step.Leave(hold.Id);
    }
}
