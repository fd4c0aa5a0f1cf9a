using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the coordinator that waits in the queue in Redis. It joins the queue with one id, and asks again four times
/// per claim. It has the lock when a message or an answer says so. The place in the queue belongs to the process: if a
/// local waiter leaves, the next one uses the place, and the last one leaves the queue.
/// </summary>
internal sealed partial class LockCoordinator : IWakeable
{
    /// <summary>Set only while the coordinator is in the queue, so that a held lock takes less memory.</summary>
    private QueuePlace? _place;

    public bool OnGrantMessage(in Grant grant)
    {
        Step step;
        lock (_stripe.Gate)
        {
            // An ask may have found the grant before the message arrived.
            if (_hold?.Id == grant.LeaseId)
                return true;
            if (!IsAsking_NeedsGate(grant.LeaseId))
                return false;
            step = TakeClaim_NeedsGate(grant);
        }

        Do(step);
        return true;
    }

    public void OnFreedMessage(TimeSpan pause)
    {
        lock (_stripe.Gate)
        {
            if (_stage == Stage.Asking)
                _place?.AskSoon(Now, pause);
        }
    }

    /// <summary>Called when it is time to ask again.</summary>
    public void AskAgain(QueuePlace place)
    {
        string id;
        lock (_stripe.Gate)
        {
            if (_place != place)
                return;
            id = _id;
        }

        Do(Step.Ask(id, joins: false));
    }

    private Step JoinQueue_NeedsGate()
    {
        _stage = Stage.Asking;
        _terms = _waiters.First!.Terms;
        _id = _kind.NextId(_terms.Owner);
        DropPlace_NeedsGate();
        _place = new QueuePlace(this, Now);

        // Register before the id is sent, because the grant may arrive before the answer.
        _kind.Wake.Add(_id, this);
        return Step.Ask(_id, joins: true);
    }

    /// <summary>Joins the queue of a kind that several callers can hold. The call shares its script call with others, which keep their order.</summary>
    private void SendJoin(string id)
    {
        lock (_stripe.Gate)
        {
            if (!IsAsking_NeedsGate(id))
                return;
            _reserved = 1;
        }

        _kind.Store.Acquires.Send(this);
    }

    private async Task AskAsync(string id, bool joins, TimeSpan deadline)
    {
        int tokens;
        var sent = Now;
        lock (_stripe.Gate)
        {
            if (!IsAsking_NeedsGate(id))
                return;
            tokens = TokensWanted();
            _place!.OnSent(sent);
        }

        AskReply reply;
        try
        {
            reply = await _kind.Store.AskAsync(Keys, id, _terms.Ttl, tokens, joins, deadline).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            HandleAskFailure(id, joins, ServerErrors.ToFailure(error), deadline);
            return;
        }

        HandleAskReply(id, joins, sent, tokens, reply);
    }

    private void HandleAskReply(string id, bool joins, TimeSpan sent, int tokens, AskReply reply)
    {
        Step step;
        var joinMayBeLate = false;
        lock (_stripe.Gate)
        {
            if (_hold is { } claimed && claimed.Id == id)
            {
                if (reply.Result == AskResult.Granted)
                    claimed.Extended(sent);
                return;
            }

            if (IsAsking_NeedsGate(id))
            {
                joinMayBeLate = _place!.JoinMayBeLate && reply.Result == AskResult.Gone;
                step = ApplyAskReply_NeedsGate(id, joins, sent, tokens, reply);
            }
            else
            {
                // The ask may have reached Redis after the id was given up. If it was granted the lock, give the lock
                // back.
                step = reply.Result is AskResult.Gone or AskResult.Refused ? Step.Nothing : Step.Leave(id);
            }
        }

        if (joinMayBeLate)
            _kind.Sweep(Keys, id);
        if (reply.Result == AskResult.QueuedNotSubscribed)
            _kind.Wake.OnNotSubscribed();
        else if (reply.Result == AskResult.Queued)
            _kind.Wake.OnSubscribed();
        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        if (joins && reply.Result is AskResult.Queued or AskResult.QueuedNotSubscribed)
            Host.Metrics.Arrived(Kind, LockResults.Remote, reply.InFront);
        Do(step);
    }

    private Step ApplyAskReply_NeedsGate(string id, bool joins, TimeSpan sent, int tokens, AskReply reply)
    {
        _place!.OnAnswered(sent);
        switch (reply.Result)
        {
            case AskResult.Granted:
                return StartHold_NeedsGate(id, LeaseClock.Deadline(sent, _terms.Ttl), reply.Number, tokens, joins ? null : LockResults.Promoted);
            case AskResult.Queued or AskResult.QueuedNotSubscribed:
                return StayQueued_NeedsGate(sent, reply.Number);
            case AskResult.Refused:
                _until = Now + TimeSpan.FromMilliseconds(reply.Number);
                _kind.Wake.Remove(id);
                Forget_NeedsGate();
                return Step.Nothing with { Ended = _waiters.RemoveAll(static _ => true), ExpiresIn = HolderExpiresIn_NeedsGate(Now) };
            default:
                _kind.Wake.Remove(id);
                return JoinQueue_NeedsGate();
        }
    }

    private Step StayQueued_NeedsGate(TimeSpan sent, long holderMilliseconds)
    {
        _until = Now + TimeSpan.FromMilliseconds(holderMilliseconds);
        _place!.OnQueued(sent, Now);
        var refused = _waiters.RemoveAll(static waiter => waiter.AsksOnce);
        return LeaveIfUnused_NeedsGate() with { Ended = refused, ExpiresIn = HolderExpiresIn_NeedsGate(Now) };
    }

    /// <summary>Handles a grant by message. The process has the lock until the end of the claim.</summary>
    private Step TakeClaim_NeedsGate(in Grant grant)
    {
        var until = _place!.EndOf(grant);
        if (until - Now >= WaitTimes.Claim / 2)
            return StartHold_NeedsGate(_id, until, grant.Token.Value, tokens: 1, LockResults.Remote);

        // Too little of the claim is left to start with, or nothing. Asking again extends the claim, or shows that it has
        // ended.
        if (until <= Now)
            Host.Metrics.ClaimExpired(Kind);
        return Step.Ask(_id, joins: false);
    }

    /// <summary>
    /// Handles a failed ask. Unlike an acquire, an ask can be repeated: it never joins the queue again, and reports the
    /// outcome of the lost one.
    /// </summary>
    private void HandleAskFailure(string id, bool joins, StoreFailure failure, TimeSpan deadline)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (_hold?.Id == id)
                return;
            var mayBeLate = joins && failure.MayHaveRun;
            if (IsAsking_NeedsGate(id))
            {
                _place!.JoinMayBeLate |= mayBeLate;
                step = failure.MayHaveRun && Now < deadline
                    ? Step.Ask(id, joins: false, deadline)
                    : FailWaiters_NeedsGate(failure, LeaveQueue_NeedsGate());
            }
            else
            {
                step = mayBeLate ? Step.Sweep(id) : Step.Nothing;
            }
        }

        Do(step);
    }

    private bool IsAsking_NeedsGate(string id) => _stage == Stage.Asking && _id == id;

    private void DropPlace_NeedsGate()
    {
        if (_place is not { } place)
            return;
        _place = null;
        Wheel.Cancel(place);
    }
}
