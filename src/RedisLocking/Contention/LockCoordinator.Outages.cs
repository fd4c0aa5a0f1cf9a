using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the coordinator that handles failed calls. Callers with time left go on waiting, and the coordinator goes on asking
/// for its id. Unlike an acquire, an ask can be repeated. Its answer tells whether the id has the lock, a place in the queue, or
/// neither.
/// </summary>
internal partial class LockCoordinator
{
    /// <summary>Set from a failed call until Redis has said who holds the lock.</summary>
    private Outage? _outage;

    /// <summary>What a caller gets whose wait ends now, if Redis is away.</summary>
    public StoreFailure? Failure => _outage?.Failure;

    public void HandleAskFailure(string id, bool joins, StoreFailure failure, TimeSpan deadline)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (joins)
                _openJoins--;
            if (_hold?.Id == id)
                return;

            // A join that Redis has refused in a hold-off has its place, and the leave may have overtaken it.
            var mayBeLate = joins && failure.MayHaveRun;
            step = IsAsking_NeedsGate(id) ? RepeatAsk_NeedsGate(failure, mayBeLate, deadline)
                : mayBeLate ? Step.Sweep(id)
                : joins && failure.IsLasting ? Step.Leave(id)
                : Step.Nothing;
        }

        Do(step);
    }

    private Step RepeatAsk_NeedsGate(StoreFailure failure, bool mayBeLate, TimeSpan deadline)
    {
        _place!.JoinMayBeLate |= mayBeLate;
        if (_outage is not null || failure is not { MayHaveRun: true, IsLasting: false } || Now >= deadline - ScriptRunner.TooShort)
            return WaitOut_NeedsGate(failure);

        // One cut connection fails no caller.
        _outage = new Outage(Now, Failure: null);
        return Step.Ask(_id, joins: false, deadline);
    }

    /// <summary>An attempt has failed, or its grant cannot be used. If it may have run, the id may have the lock.</summary>
    private Step FailAttempt_NeedsGate(StoreFailure failure)
    {
        _hold = null;
        if (WaitsOut_NeedsGate(failure) && Waiters.Any(static waiter => !waiter.AsksOnce))
        {
            TakePlace_NeedsGate(inFront: false).JoinMayBeLate = failure.MayHaveRun;
            return WaitOut_NeedsGate(failure);
        }

        Forget_NeedsGate();
        return FailWaiters_NeedsGate(failure, failure.MayHaveRun ? Step.Sweep(_id) : Step.Nothing);
    }

    private Step FailLateGrant_NeedsGate() => FailAttempt_NeedsGate(
        new StoreFailure($"the answer took longer than the TTL of {FirstTtl.TotalMilliseconds:0} ms", mayHaveRun: true, innerException: null));

    private Step WaitOut_NeedsGate(StoreFailure failure)
    {
        if (!WaitsOut_NeedsGate(failure))
            return FailWaiters_NeedsGate(failure, LeaveQueue_NeedsGate());

        _outage = new Outage(_outage?.Since ?? Now, failure);
        _place!.AskLater(Now);
        var failed = TakeOverdue_NeedsGate(failure);
        return LeaveIfUnused_NeedsGate() with { Ended = failed, Failure = failure };
    }

    protected bool WaitsOut_NeedsGate(StoreFailure failure) => _kind.WaitsOut(failure, (Now - _outage?.Since) ?? TimeSpan.Zero);

    /// <param name="Since">When the first call failed. Not when it was sent, because this process may have been paused since.</param>
    /// <param name="Failure">What a caller gets whose wait ends now. Null while the first call is repeated.</param>
    private sealed record Outage(TimeSpan Since, StoreFailure? Failure);
}
