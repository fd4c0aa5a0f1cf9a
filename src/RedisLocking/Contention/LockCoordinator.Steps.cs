using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>Contains the members that run steps outside the gate. They send calls, handle the replies, and complete waits.</summary>
internal partial class LockCoordinator
{
    private void FailAttempt(StoreFailure failure)
    {
        Step step;
        lock (_stripe.Gate)
            step = FailAttempt_NeedsGate(failure);
        Do(step);
    }

    /// <summary>Queries the outcome of an acquire call whose reply was lost, by using its ID. The acquire call itself is never retried.</summary>
    private async Task AskAfterAsync(string id, StoreFailure failure)
    {
        var sent = Now;
        var deadline = Deadline;
        var reply = await LostAnswer.FindTokenAsync(
            () => _kind.Store.ExtendAsync(Keys, id, _terms.Ttl, tokens: 1, deadline), Host.Clock, deadline).ConfigureAwait(false);
        if (!reply.IsHeld)
        {
            FailAttempt(failure);
            return;
        }

        Step step;
        lock (_stripe.Gate)
            step = StartHold_NeedsGate(id, sent, reply.Token, tokens: 1, how: null);
        Do(step);
    }

    private async Task FetchTokensAsync(Hold hold, int tokens, string[]? otherIds)
    {
        var sent = Now;
        ExtendReply reply = default;
        StoreFailure? failure = null;
        try
        {
            var deadline = sent + _kind.Store.OperationDeadline;
            reply = await _kind.Store.ExtendAsync(Keys, hold.Id, hold.Ttl, tokens, deadline, otherIds).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // Callers that have time left then try to acquire the lock again.
            failure = ServerErrors.ToFailure(error);
        }

        Step step;
        lock (_stripe.Gate)
            step = ApplyFetchedTokens_NeedsGate(hold, reply, sent, failure);
        Do(step);
    }

    private async Task AcknowledgeAsync(Hold hold, string? how)
    {
        StoreFailure? failure = null;
        try
        {
            await _kind.Acks!.WaitAsync(Keys.Lock, hold.Id).ConfigureAwait(false);
        }
        catch (StoreFailure tooFew)
        {
            failure = tooFew;
        }

        Step step;
        lock (_stripe.Gate)
        {
            if (hold.IsOver)
                step = FailLateGrant_NeedsGate();
            else if (failure is null)
                step = AcceptGrant_NeedsGate(hold, how);
            else if (failure.IsLasting)
                step = FailWaiters_NeedsGate(failure, GiveBack_NeedsGate(hold));
            else
                step = FailAttempt_NeedsGate(failure);
        }

        Do(step);
    }

    public virtual void Do(Step step)
    {
        AssertGate(isHeld: false);
        using var standIn = BlockedThread.StandInIf(HadBlockedCaller);
        if (step.Tokens > 0)
            _ = FetchTokensAsync(step.Hold!, step.Tokens, step.OtherIds);

        Task? leave = null;
        switch (step.What)
        {
            case Step.Kind.CountWaiter:
                Host.Metrics.Arrived(Kind, LockResults.Local, step.InFront);
                break;
            case Step.Kind.Attempt:
                Attempt();
                break;
            case Step.Kind.Ask:
                _ = AskAsync(step.Id!, step.Joins, step.Deadline ?? Now + _kind.Store.OperationDeadline);
                break;
            case Step.Kind.Stay:
                SendStay(step.Id!);
                break;
            case Step.Kind.JoinInBatch:
                SendJoin(step.Id!);
                break;
            case Step.Kind.Leave:
                leave = _kind.LeaveAsync(Keys, step.Id!);
                break;
            case Step.Kind.Sweep:
                _kind.Wake.Remove(step.Id!);
                _kind.Sweep(Keys, step.Id!);
                break;
            case Step.Kind.Acknowledge:
                _ = AcknowledgeAsync(step.Hold!, step.How);
                break;
            case Step.Kind.Give:
                if (step.Answer is { } answer)
                    ConfirmPass(step.Hold!, answer);
                step.Hold!.GiveTo(step.Lease!);
                if (step.How is { } how)
                    Host.Metrics.HandedOff(Kind, how);
                step.Waiter!.End(LockAttempt.Granted(step.Lease!));
                break;
            case Step.Kind.Release:
                step.Hold!.End();
                new ReleaseCall(this, step.Hold, step.Answer).Send(_kind);
                break;
        }

        if (_abandonment is { } abandonment)
            _ = EndIfSettledAsync(abandonment, leave);

        // Complete the waits last. If a caller disposes the provider as soon as its wait completes, the provider then waits for the
        // calls that were sent above.
        if (step.Ended is { } ended)
            End(ended, step);
    }

    private void End(List<Waiter> ended, Step step)
    {
        if (step.Failure is { } failure)
            Host.Logger.AcquireUnavailable(Keys.Name, failure.Message);
        foreach (var waiter in ended)
        {
            if (step.Failure is { } why)
                waiter.Fail(Unavailable(Name, why));
            else
                waiter.End(LockAttempt.Conflict(step.ExpiresIn));
        }
    }

    /// <summary>Creates the exception that a caller receives for a store failure.</summary>
    public static LockUnavailableException Unavailable(LockName name, StoreFailure failure) => failure.OfLock is { } rest
        ? new LockUnavailableException(name, $"Lock '{name}' {rest}.", failure) { IsOtherKind = failure.IsOtherKind }
        : new LockUnavailableException(name, $"Lock '{name}' could not be acquired, and it is unknown whether it is free: {failure.Message}.", failure);
}
