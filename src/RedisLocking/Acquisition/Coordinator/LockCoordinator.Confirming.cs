using RedisLocking.Core.Threads;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that send a token request while the holder of a mutex works, so that the next waiter isn't delayed by it. Each lease
/// sends at most one such request, and only if another local caller is waiting.
/// </summary>
/// <remarks>
/// The reply confirms the lock for only a short time, called the <em>budget</em>, so the request is timed for the expected release. The timing affects
/// only the throughput. <see cref="Turn"/> decides whether the lock can pass, and a release that the reply doesn't cover sends another request.
/// </remarks>
internal partial class LockCoordinator
{
    /// <summary>The hold time of the previous lease, which is used as the estimate for the next one.</summary>
    private TimeSpan _expectedHoldTime;

    // The timing wheel isn't used, because its ticks can be longer than the budget.
    private ITimer? _confirmationTimer;

    /// <summary>Returns whether a token request should be sent as the lease starts. If it's needed later, schedules it and returns false.</summary>
    private bool PlanConfirmation_NeedsGate(LockEntry entry, bool isFirstLease, TimeSpan now)
    {
        if (Waiters.Count == 0)
            return false;

        var expectsToNeedTokens = isFirstLease && _tokenEstimator.PassedOnInLastTurn && entry.Tokens.Remaining == 0;
        if (expectsToNeedTokens)
            return CanConfirm_NeedsGate(entry);
        if (!_turn.NeedsReplyAt(now, _expectedHoldTime))
            return false;

        // For a lease that outlasts the turn, the reply only shows whether another process is waiting. The release can then hand off the lock directly.
        if (!_turn.HasTimeFor(_expectedHoldTime, now))
            return !_isOtherProcessWaiting && entry.IsContended && CanConfirm_NeedsGate(entry);

        // Timers have a resolution of 1 ms.
        var delayMilliseconds = Math.Round(_turn.GetConfirmationDelay(_kind, _expectedHoldTime).TotalMilliseconds);
        if (delayMilliseconds <= 0)
            return CanConfirm_NeedsGate(entry);

        _confirmationTimer ??= ThreadTimer.Create(Host.Clock.Provider, static state => ((LockCoordinator)state!).OnConfirmationDue(), this);
        _confirmationTimer.Change(TimeSpan.FromMilliseconds(delayMilliseconds), Timeout.InfiniteTimeSpan);
        return false;
    }

    private void OnConfirmationDue()
    {
        // The timers of an injected clock fire on threads that this library doesn't own.
        using var critical = TimeCritical.Enter();
        Step step;
        lock (_stripe.Gate)
        {
            StopConfirmationTimer_NeedsGate();
            if (_stage != Stage.Held || _entry is not { } entry)
                return;

            // The request resets the TTL, which must not prolong a lease that has expired or is close to its maximum hold time.
            if (!entry.CanResetTtlAt(Now) || !CanConfirm_NeedsGate(entry))
                return;

            var tokenCount = BeginTokenRequest_NeedsGate(entry);
            step = Step.FetchTokens(entry, tokenCount);
        }

        Execute(step);
    }

    // A pinned entry never passes to another lease, so it needs no confirmation.
    private bool CanConfirm_NeedsGate(LockEntry entry) => Waiters.Count > 0 && !entry.Tokens.HasPendingRequest && !entry.IsPinned;

    private void RecordRelease_NeedsGate(LockEntry entry, TimeSpan now)
    {
        StopConfirmationTimer_NeedsGate();
        if (entry.Lease is { } lease)
            _expectedHoldTime = now - lease.GrantedAt;
    }

    private void StopConfirmationTimer_NeedsGate()
    {
        _confirmationTimer?.Dispose();
        _confirmationTimer = null;
    }
}
