namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions for leaving the queue after the last local waiter is gone. A request that is still pending might acquire the lock. That
/// acquisition must not cause a conflict for a later caller in this process, and a provider that is being disposed must release it, so both can wait
/// until the request is cleaned up.
/// </summary>
internal partial class LockCoordinator
{
    /// <summary>The number of pending calls that join the queue. A leave call can overtake them.</summary>
    private byte _pendingJoinCount;

    private AbandonedRequest? _abandonedRequest;

    private Step LeaveIfUnused_NeedsGate()
    {
        if (Waiters.Count != 0)
            return Step.None;
        return LeaveQueue_NeedsGate();
    }

    /// <summary>Leaves the queue because no local caller is waiting. A pending attempt or a held lock is left to complete normally.</summary>
    protected Step LeaveQueue_NeedsGate()
    {
        // An upgrade is rejected while a previous upgrade is still in the queue, so later callers must wait for its removal too.
        var needsCleanup = _stage switch
        {
            Stage.Waiting => _pendingJoinCount > 0 || _kind.LeavesIfUnused,
            Stage.Attempting or Stage.Acknowledging => true,
            _ => false,
        };
        if (needsCleanup)
            Abandon_NeedsGate();
        if (_stage != Stage.Waiting)
            return Step.None;
        var joinMayBeLate = _queueEntry!.JoinMayBeLate;
        Retire_NeedsGate();
        return joinMayBeLate ? Step.LeaveWithRetries(_id) : Step.Leave(_id);
    }

    /// <summary>Registers the request as abandoned, so that later callers and the provider's disposal can wait for its cleanup.</summary>
    private void Abandon_NeedsGate()
    {
        if (_abandonedRequest is null)
        {
            _abandonedRequest = new AbandonedRequest();
            Host.Abandoned.Add(Name, _abandonedRequest.Task);
        }

        _abandonedRequest.HasNewCaller = false;
    }

    /// <summary>Completes an abandoned request if nothing remains to clean up. Called after each of its steps.</summary>
    /// <param name="abandonedRequest">The abandoned request.</param>
    /// <param name="leave">The leave call that the step sent, if any.</param>
    private async Task CompleteIfCleanedUpAsync(AbandonedRequest abandonedRequest, Task? leave)
    {
        lock (_stripe.Gate)
        {
            leave ??= abandonedRequest.LastLeave;
            abandonedRequest.LastLeave = leave;
            var isCleanedUp = _stage == Stage.Removed && _pendingJoinCount == 0;
            if (!abandonedRequest.HasNewCaller && !isCleanedUp)
                return;
            if (_abandonedRequest == abandonedRequest)
                _abandonedRequest = null;
        }

        await leave.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        abandonedRequest.TrySetResult();
    }

    /// <summary>Represents a request whose callers have stopped waiting. Its task completes when the request is cleaned up or has a new caller.</summary>
    private sealed class AbandonedRequest : TaskCompletionSource
    {
        /// <summary>Gets or sets the latest leave call that was sent for the request. The cleanup waits for that call.</summary>
        public Task LastLeave { get; set; } = Task.CompletedTask;

        /// <summary>
        /// Gets or sets whether a new caller of the mutex has joined the attempt, and so receives the lock if it's acquired. A
        /// caller in a session can't join.
        /// </summary>
        public bool HasNewCaller { get; set; }
    }
}
