using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the coordinator that has the lock. It gives the hold to one local waiter after the other, and releases the
/// lock in Redis when no local waiter may have it next.
/// </summary>
internal partial class LockCoordinator : IHoldOwner
{
    /// <summary>
    /// The release of the last lease, while its hold waits for tokens. It is answered when the hold has a new lease or is released in
    /// Redis. So it says whether Redis still had the lock, and a provider that closes waits for the hold.
    /// </summary>
    private TaskCompletionSource<bool>? _openRelease;

    /// <summary>Whether the holder of the last lease still waits for the result of its release.</summary>
    public bool HasOpenRelease => _openRelease is not null;

    /// <summary>For how long a grant vouches for its hold. See the remarks of <see cref="Hold"/>.</summary>
    private TimeSpan FirstTtl => Session?.Ttl ?? _terms.Ttl;

    /// <summary>Creates the lease of a hold that this coordinator did not acquire itself.</summary>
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
            // The queue of the callers that wait for a permit may be younger than this hold.
            _hadBlockedCaller |= _stripe.FindQueue_NeedsGate(_kind, Name) is { HadBlockedCaller: true };
            var now = Now;
            if (_hold != hold)
                step = Step.Release(hold, answer); // The hold was lost, but its id may still be in Redis and must be deleted.
            else if (!TryPass_NeedsGate(hold, now, out step))
                step = BeginRelease_NeedsGate(hold, answer);
            else if (_stage == Stage.ToppingUp && (IsShared || !_turn.IsReleaseConfirmed))
                _openRelease = answer; // After its budget, only Redis can tell whether the lease was alone.
            else
                hasPassed = true;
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

    /// <summary>The release was answered, or it failed and the id is being swept.</summary>
    public void OnReleased(Hold hold) => EndTurn(hold);

    /// <summary>It is unknown whether the release has run. Makes sure that the id does not keep the lock.</summary>
    public void Sweep(Hold hold) => _kind.SweepReleased(Keys, hold.Id);

    public void OnLost(Hold hold)
    {
        // During a shutdown, the lock must stay in Redis while its holder works. The coordinator therefore keeps the hold until the release.
        // Otherwise, a late message or reply about the grant would look like an unused grant, which is returned to Redis.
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

        // A hold that is lost between two leases has no holder that would release it.
        if (answer is not null)
            Do(Step.Release(hold, answer));
        Do(step);
    }

    /// <summary>Called before the coordinator forgets a hold that was released or lost.</summary>
    protected virtual void OnTurnEnding_NeedsGate()
    {
    }

    /// <summary>Passes a released hold to the next local waiter. Returns false if it must go back to Redis.</summary>
    protected virtual bool TryPass_NeedsGate(Hold hold, TimeSpan now, out Step step)
    {
        step = Step.Nothing;
        if (!CanPass_NeedsGate(hold, now))
            return false;

        _turn.OnReleased(now);

        // Ends the budget, so that the hold gets its full TTL before the next holder starts.
        if (hold.IsShortAt(now))
            _turn.EndBudget();

        if (IsReadyToPass_NeedsGate(hold))
        {
            step = GiveToNext_NeedsGate(hold, LockResults.Local, now);
            return true;
        }

        // A request that is already in flight might be too old to confirm this release, so an unconfirmed release sends its own.
        MoveTo_NeedsGate(Stage.ToppingUp);
        if (!_turn.IsReleaseConfirmed || !hold.Tokens.AreExpected)
            step = Step.FetchTokens(hold, ExpectTokens_NeedsGate(hold));
        return true;
    }

    /// <summary>Whether a released hold can pass to the next waiter without another reply from Redis.</summary>
    private bool IsReadyToPass_NeedsGate(Hold hold) => _turn.IsReleaseConfirmed && hold.Tokens.Left > 0;

    /// <summary>
    /// Whether the hold can pass to the next local waiter. That waiter must have the same lease settings, and no other
    /// process may have waited for too long.
    /// </summary>
    private bool CanPass_NeedsGate(Hold hold, TimeSpan now) =>
        _stage == Stage.Held && Waiters.First is { } next && hold.HasTermsOf(next.Terms) && !hold.IsOverAt(now) && !hold.IsPinned
        && _kind.LocalPassBudget > TimeSpan.Zero && (!_othersWait || _turn.MayPassAt(now));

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

        // A grant that no caller has got refuses no caller. They ask again when it is gone.
        return step.What == Step.Kind.Give ? Refuse_NeedsGate(step, TakeOverdue_NeedsGate(failure: null), failure: null) : step;
    }

    /// <summary>Gives a hold that has a token left to the first waiter, or returns it to Redis if that waiter can't use it.</summary>
    private Step GiveToNext_NeedsGate(Hold hold, string? how, TimeSpan now)
    {
        if (Waiters.First is not { } next || !hold.HasTermsOf(next.Terms))
            return GiveBack_NeedsGate(hold);

        Waiters.Remove(next);
        var step = Give_NeedsGate(hold, next, hold.Tokens.Take(), how, now);

        // If the holds are short, tokens for the next callers are fetched while the first one holds the lock.
        var fetches = _turn.NeedsAnswerAt(now) || (how != LockResults.Local && _grants.PassedOnInLastTurn && hold.Tokens.Left == 0);
        return fetches && Waiters.Count > 0 && !hold.Tokens.AreExpected && !hold.IsPinned ? step with { Tokens = ExpectTokens_NeedsGate(hold) } : step;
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

    /// <summary>No caller in this process takes the lock.</summary>
    private Step GiveBack_NeedsGate(Hold hold)
    {
        if (!_kind.IsLeftUnlessTaken)
            return BeginRelease_NeedsGate(hold, answer: null);

        _hold = null;
        Forget_NeedsGate();
        return Step.Leave(hold.Id);
    }
}
