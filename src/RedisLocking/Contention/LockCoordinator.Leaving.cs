namespace RedisLocking.Contention;

/// <summary>
/// The part of the coordinator that leaves when its last waiter has gone. A request that is still unanswered may get the lock. That grant
/// must refuse no later caller of this process, and a provider that closes must give it back. So both can wait for the end of the request.
/// </summary>
internal partial class LockCoordinator
{
    /// <summary>The calls that were sent to join the queue, and have not ended. A leave may overtake them.</summary>
    private byte _openJoins;

    private Abandonment? _abandonment;

    private Step LeaveIfUnused_NeedsGate() => Waiters.Count == 0 ? LeaveQueue_NeedsGate() : Step.Nothing;

    /// <summary>No caller in this process waits any more. A call in progress or a held lock ends on its own.</summary>
    protected Step LeaveQueue_NeedsGate()
    {
        // An upgrade is refused while an earlier one has its place.
        if (_stage == Stage.Asking ? _openJoins > 0 || _kind.IsLeftUnlessTaken : _stage is Stage.Attempting or Stage.Acknowledging)
            Abandon_NeedsGate();
        if (_stage != Stage.Asking)
            return Step.Nothing;
        var joinMayBeLate = _place!.JoinMayBeLate;
        Forget_NeedsGate();
        return joinMayBeLate ? Step.Sweep(_id) : Step.Leave(_id);
    }

    private void Abandon_NeedsGate()
    {
        if (_abandonment is null)
        {
            _abandonment = new Abandonment();
            Host.Abandoned.Add(Name, _abandonment.Task);
        }

        _abandonment.HasNewCaller = false;
    }

    /// <summary>Called after each step of a request that was abandoned.</summary>
    /// <param name="abandonment">The request.</param>
    /// <param name="leave">The leave that the step has sent, if any.</param>
    private async Task EndIfSettledAsync(Abandonment abandonment, Task? leave)
    {
        lock (_stripe.Gate)
        {
            leave = abandonment.LastLeave = leave ?? abandonment.LastLeave;
            if (!abandonment.HasNewCaller && (_stage != Stage.Gone || _openJoins > 0))
                return;
            if (_abandonment == abandonment)
                _abandonment = null;
        }

        await leave.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        abandonment.TrySetResult();
    }

    private sealed class Abandonment : TaskCompletionSource
    {
        public Task LastLeave { get; set; } = Task.CompletedTask;

        /// <summary>Whether the next caller of a mutex has joined the attempt. The grant is then its own. A caller in a session cannot join.</summary>
        public bool HasNewCaller { get; set; }
    }
}
