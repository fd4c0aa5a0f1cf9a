namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that remove this process from the Redis queue after its last local waiter is gone. A pending request might still acquire
/// the lock, so it's tracked as abandoned until it's cleaned up. Later callers in this process can wait for the cleanup to avoid a false conflict, and
/// the provider's disposal waits for it so that the lock is released.
/// </summary>
/// <remarks>
/// A <em>join</em> call adds the lease ID to the Redis queue, and a <em>leave</em> call removes it from the queue and the lock. Methods that end in
/// <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator
{
    /// <summary>The number of in-flight calls that add this process to the queue. Redis might run a later leave call before them.</summary>
    private byte _pendingJoinCount;

    private AbandonedRequest? _abandonedRequest;

    // This method doesn't take the gate, because it's called under another lock. A caller that joins too late to be seen gets a new attempt.
    public override bool IsNeeded() => Volatile.Read(ref _abandonedRequest) is not { HasNewCaller: false };

    private Step LeaveIfNoWaiters_NeedsGate()
    {
        if (Waiters.Count != 0)
            return Step.None;
        return LeaveQueue_NeedsGate();
    }

    /// <summary>Leaves the queue because no local caller is waiting. A pending attempt or a held lock is left to complete normally.</summary>
    /// <remarks>A join that received no reply might still reach Redis after the leave call, so in that case the removal is repeated.</remarks>
    protected Step LeaveQueue_NeedsGate()
    {
        // Track the request as abandoned if a join, an attempt or a wait for replicas is still in progress. Also track a queued upgrade to a write lock (the
        // only lock type for which LeavesIfUnused is true), because Redis rejects a new upgrade until the previous one has left the queue.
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

        // Callers that time out during an outage must not leave a backlog of removals for IDs that Redis has never received.
        if (_queueEntry!.Join != JoinState.Sent)
        {
            _kind.WakeChannel.Remove(_id);
            return Retire_NeedsGate();
        }

        var joinMayBeLate = _queueEntry.JoinMayBeLate;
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
    /// <param name="leaveTask">The task of the leave call that the step sent, or null if it sent none.</param>
    private async Task CompleteIfCleanedUpAsync(AbandonedRequest abandonedRequest, Task? leaveTask)
    {
        lock (_stripe.Gate)
        {
            // Store this step's leave call, or use the stored one if this step sent none. The step that completes the request awaits it below.
            leaveTask ??= abandonedRequest.LastLeave;
            abandonedRequest.LastLeave = leaveTask;
            var isCleanedUp = _stage == Stage.Removed && _pendingJoinCount == 0;

            // A request that a new caller has taken over needs no cleanup. Any other request stays abandoned until it's cleaned up.
            if (!abandonedRequest.HasNewCaller && !isCleanedUp)
                return;
            if (_abandonedRequest == abandonedRequest)
                _abandonedRequest = null;
        }

        await leaveTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
