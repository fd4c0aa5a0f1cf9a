using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the members that run the <see cref="Step"/> that a state transition returns, after the gate is released. They send calls to Redis, handle
/// the replies, and complete the waiters.
/// </summary>
/// <remarks>
/// The <em>gate</em> is the in-process lock that guards the coordinator. A transition (<c>…_NeedsGate</c>) changes the state under the gate, and describes
/// the I/O to perform as a step. A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share.
/// </remarks>
internal partial class LockCoordinator
{
    private void FailAttempt(StoreFailure failure)
    {
        Step step;
        lock (_stripe.Gate)
            step = FailAttempt_NeedsGate(failure);
        Execute(step);
    }

    /// <summary>Queries the outcome of an acquire call whose reply was lost, by using its ID. That ID is never sent in another acquire call.</summary>
    private async Task RecoverLostReplyAsync(string id, StoreFailure failure)
    {
        var sentAt = Now;
        ExtendReply reply;
        try
        {
            reply = await _kind.Store.ExtendAsync(Keys, id, _terms.Ttl, tokens: 1, Deadline).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The outcome remains unknown, so the callers receive the failure of the acquire call.
            FailAttempt(failure);
            return;
        }

        Step step;
        lock (_stripe.Gate)
        {
            if (reply.IsHeld)
                step = HandleGrant_NeedsGate(id, sentAt, reply.Token, tokenCount: 1, handoffKind: null);
            else
                step = RetryAttempt_NeedsGate(failure);
        }

        Execute(step);
    }

    private async Task FetchTokensAsync(LockEntry entry, int tokenCount, string[]? otherIds)
    {
        var sentAt = Now;
        ExtendReply reply = default;
        StoreFailure? failure = null;
        try
        {
            var deadline = sentAt + _kind.Store.OperationDeadline;
            reply = await _kind.Store.ExtendAsync(Keys, entry.Id, entry.Ttl, tokenCount, deadline, otherIds).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // Callers that have time left then try to acquire the lock again.
            failure = ServerErrors.ToFailure(error);
        }

        Step step;
        lock (_stripe.Gate)
            step = ApplyFetchedTokens_NeedsGate(entry, reply, sentAt, failure);
        Execute(step);
    }

    /// <summary>Runs the step that a transition has returned. The gate must not be held.</summary>
    public virtual void Execute(Step step)
    {
        AssertGate(isHeld: false);

        // If a caller blocks its thread while it waits, let that thread run the continuations of these calls, because the thread pool might be exhausted.
        using var continuationScope = BlockedThread.RedirectContinuationsIf(MayHaveBlockedCaller);
        if (step.TokenCount > 0)
            _ = FetchTokensAsync(step.Entry!, step.TokenCount, step.OtherIds);

        Task? leaveTask = null;
        switch (step.Action)
        {
            case Step.StepAction.RecordWaiterMetric:
                Host.Metrics.RecordQueueLength(Kind, LockResults.Local, step.WaitersAhead);
                break;
            case Step.StepAction.Attempt:
                SendAttempt();
                break;
            case Step.StepAction.RetryAttempt:
                _kind.RemoveIdWithRetries(Keys, step.LeaseId!);
                _kind.Store.RetryAcquire(this);
                break;
            case Step.StepAction.Poll:
                var deadline = step.Deadline ?? Now + _kind.Store.OperationDeadline;
                _ = PollAsync(step.LeaseId!, step.JoinsQueue, deadline);
                break;
            case Step.StepAction.KeepAlive:
                SendKeepAlive(step.LeaseId!);
                break;
            case Step.StepAction.JoinInBatch:
                SendJoin(step.LeaseId!);
                break;
            case Step.StepAction.Leave:
                leaveTask = _kind.LeaveAsync(Keys, step.LeaseId!);
                break;
            case Step.StepAction.LeaveWithRetries:
                _kind.WakeChannel.Remove(step.LeaseId!);
                _kind.RemoveIdWithRetries(Keys, step.LeaseId!);
                break;
            case Step.StepAction.Acknowledge:
                _ = AcknowledgeAsync(step.Entry!, step.HandoffKind);
                break;
            case Step.StepAction.WaitForReplicas:
                _ = WaitForReplicasAsync(step.LeaseId!);
                break;
            case Step.StepAction.DeliverLease:
                DeliverLease(step);
                break;
            case Step.StepAction.Release:

                // Stop renewing the entry. The result is ignored, because an entry that has already ended must still be removed from Redis.
                step.Entry!.TryMarkReleased();
                new ReleaseCall(this, step.Entry, step.ReleaseResult).Send(_kind);
                break;
        }

        // If all callers stopped waiting during a call, later callers and the provider's disposal wait for its cleanup, which this step might complete.
        if (_abandonedRequest is { } abandonedRequest)
            _ = CompleteIfCleanedUpAsync(abandonedRequest, leaveTask);

        if (step is { StartsOutage: true, Failure: { } failure })
            Host.GetLogger(failure).WaitingForRecovery(Name, failure.Message);

        // Complete the waits last. If a caller disposes the provider as soon as its wait completes, the provider then waits for the
        // calls that were sent above.
        if (step.RejectedWaiters is { } rejected)
            RejectWaiters(rejected, step);
    }

    private void DeliverLease(in Step step)
    {
        if (step.ReleaseResult is { } releaseResult)
            CompletePreviousRelease(step.Entry!, releaseResult);
        step.Entry!.AssignTo(step.Lease!);
        if (step.HandoffKind is { } handoffKind)
            Host.Metrics.RecordHandoff(Kind, handoffKind);
        step.Waiter!.Complete(LockAttempt.Acquired(step.Lease!));
    }

    private void RejectWaiters(List<Waiter> rejected, Step step)
    {
        if (step.Failure is { } failure)
            Host.GetLogger(failure).AcquireFailed(Keys.Name, failure.Message);
        foreach (var waiter in rejected)
        {
            if (step.Failure is { } cause)
                waiter.Fail(CreateUnavailableException(Name, cause));
            else
                waiter.Complete(LockAttempt.Conflict(step.ExpiresIn));
        }
    }

    /// <summary>Creates the exception that a caller receives for a store failure.</summary>
    public static LockUnavailableException CreateUnavailableException(LockName name, StoreFailure failure)
    {
        if (failure.LockProblem is { } problem)
            return new LockUnavailableException(name, $"Lock '{name}' {problem}.", failure) { IsOtherKind = failure.IsOtherKind };
        return new LockUnavailableException(name, $"Lock '{name}' could not be acquired, and it is unknown whether it is free: {failure.Message}.", failure);
    }
}
