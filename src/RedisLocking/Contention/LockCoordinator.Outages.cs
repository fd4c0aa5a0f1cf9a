using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions for failed calls. Callers that have time left keep waiting, and the coordinator keeps polling with its ID. Unlike an
/// acquire call, a poll can be retried, and its reply indicates whether the ID holds the lock, is in the queue, or neither.
/// </summary>
internal partial class LockCoordinator
{
    /// <summary>The current outage, which lasts from a failed call until Redis reports the state of the lock.</summary>
    private Outage? _outage;

    /// <summary>Gets the failure to report to a caller that times out during the current Redis outage, or null if there's none.</summary>
    public StoreFailure? Failure => _outage?.Failure;

    public void HandlePollFailure(string id, bool joins, StoreFailure failure, TimeSpan deadline)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (joins)
                _pendingJoins--;
            if (_entry?.Id == id)
                return;

            // A join that Redis rejected during a restart hold-off has still added its queue entry, and the leave call might have overtaken it.
            var mayBeLate = joins && failure.MayHaveRun;
            if (IsWaitingWithId_NeedsGate(id))
                step = RetryPoll_NeedsGate(failure, mayBeLate, deadline);
            else if (mayBeLate)
                step = Step.Sweep(id);
            else if (joins && failure.IsPermanent)
                step = Step.Leave(id);
            else
                step = Step.None;
        }

        Execute(step);
    }

    private Step RetryPoll_NeedsGate(StoreFailure failure, bool mayBeLate, TimeSpan deadline)
    {
        _queueEntry!.JoinMayBeLate |= mayBeLate;
        var isFirstLostReply = _outage is null && failure is { MayHaveRun: true, IsPermanent: false };
        if (!isFirstLostReply || Now >= deadline - ScriptRunner.MinAttemptTime)
            return HandleOutage_NeedsGate(failure);

        // Retry immediately, so that a single dropped connection doesn't fail any caller.
        _outage = new Outage(Now, Failure: null);
        return Step.Poll(_id, joins: false, deadline);
    }

    /// <summary>Handles an attempt that failed or whose result can't be used. If the call might have run, the ID might hold the lock.</summary>
    private Step FailAttempt_NeedsGate(StoreFailure failure)
    {
        _entry = null;
        var keepsWaiting = CanWaitOut_NeedsGate(failure) && Waiters.Any(static waiter => !waiter.IsLastAttempt);
        if (keepsWaiting)
        {
            var queueEntry = CreateQueueEntry_NeedsGate(inFront: false);
            queueEntry.JoinMayBeLate = failure.MayHaveRun;
            return HandleOutage_NeedsGate(failure);
        }

        Retire_NeedsGate();
        return FailWaiters_NeedsGate(failure, failure.MayHaveRun ? Step.Sweep(_id) : Step.None);
    }

    private Step FailLateGrant_NeedsGate() => FailAttempt_NeedsGate(
        new StoreFailure($"the reply took longer than the TTL of {InitialTtl.TotalMilliseconds:0} ms", mayHaveRun: true, innerException: null));

    private Step HandleOutage_NeedsGate(StoreFailure failure)
    {
        if (!CanWaitOut_NeedsGate(failure))
        {
            var leave = LeaveQueue_NeedsGate();
            return FailWaiters_NeedsGate(failure, leave);
        }

        _outage = new Outage(_outage?.Since ?? Now, failure);
        _queueEntry!.ScheduleRetry(Now);
        var failed = TakeOverdue_NeedsGate(failure);
        var step = LeaveIfUnused_NeedsGate();
        return step with { RejectedWaiters = failed, Failure = failure };
    }

    /// <summary>Returns whether callers that have time left keep waiting after <paramref name="failure"/>.</summary>
    protected bool CanWaitOut_NeedsGate(StoreFailure failure)
    {
        var outageDuration = Now - _outage?.Since;
        return _kind.CanWaitOut(failure, outageDuration ?? TimeSpan.Zero);
    }

    /// <summary>Represents a period in which the coordinator's calls fail.</summary>
    /// <param name="Since">
    /// The time at which the first call failed. The send time isn't used, because this process might have been paused since then.
    /// </param>
    /// <param name="Failure">The failure to report to a caller that times out. Null while the first call is being retried.</param>
    private sealed record Outage(TimeSpan Since, StoreFailure? Failure);
}
