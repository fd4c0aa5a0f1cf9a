using RedisLocking.Diagnostics;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that pass a lock entry to the next local waiter without releasing it in Redis.
/// </summary>
/// <remarks>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. The <em>budget</em> is how long a
/// confirmation from Redis allows the entry to pass without another call. The <em>turn</em> is the period in which the budget can be renewed although another
/// process is waiting. <see cref="Turn"/> tracks both. An entry is <em>pinned</em> if it must not pass to another lease, for example because a Redis
/// transaction depends on it. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a
/// <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator
{
    /// <summary>Passes a released entry to the next local waiter. Returns false if it must be released in Redis instead.</summary>
    /// <param name="entry">The entry of the released lease.</param>
    /// <param name="now">The current time.</param>
    /// <param name="step">Receives the step that delivers the next lease, or that first fetches the fencing tokens for it.</param>
    protected virtual bool TryPass_NeedsGate(LockEntry entry, TimeSpan now, out Step step)
    {
        step = Step.None;
        RecordRelease_NeedsGate(entry, now);
        if (!CanPass_NeedsGate(entry, now))
            return false;

        _turn.OnReleased(now);

        // Less than half of the TTL remains. Expire the budget, so that the entry's TTL is reset before the next holder starts.
        if (entry.NeedsExtensionAt(now))
            _turn.EndBudget();

        if (IsReadyToPass_NeedsGate(entry))
        {
            step = AssignToNextWaiter_NeedsGate(entry, LockResults.Local, now);
            return true;
        }

        // If Redis hasn't confirmed this release, send a new token request even if one is pending, because the pending request might be too old to confirm it.
        MoveTo_NeedsGate(Stage.FetchingTokens);
        if (!_turn.IsReleaseConfirmed || !entry.Tokens.HasPendingRequest)
        {
            var tokenCount = BeginTokenRequest_NeedsGate(entry);
            step = Step.FetchTokens(entry, tokenCount);
        }

        return true;
    }

    /// <summary>Returns whether a released entry can pass to the next waiter without another reply from Redis.</summary>
    private bool IsReadyToPass_NeedsGate(LockEntry entry) => _turn.IsReleaseConfirmed && entry.Tokens.Remaining > 0;

    /// <summary>
    /// Returns whether the entry can pass to the next local waiter. Passing must be enabled, the entry must be valid and not pinned, and that waiter
    /// must have the same lease settings. If another process is waiting, the budget or the turn must still be running.
    /// </summary>
    private bool CanPass_NeedsGate(LockEntry entry, TimeSpan now)
    {
        if (_stage != Stage.Held || Waiters.First is not { } next)
            return false;

        var isUsable = entry.HasTerms(next.Terms) && !entry.IsInvalidAt(now) && !entry.IsPinned;
        var isPassingEnabled = _kind.LocalPassBudget > TimeSpan.Zero;
        return isUsable && isPassingEnabled && MayKeepLock_NeedsGate(now);
    }

    /// <summary>Returns whether this process can keep the lock for another local waiter without being unfair to other processes.</summary>
    private bool MayKeepLock_NeedsGate(TimeSpan now) => !_isOtherProcessWaiting || _turn.MayPassAt(now);

    /// <summary>Gives an entry that has a fencing token left to the first waiter, or releases it in Redis if that waiter can't use it.</summary>
    private Step AssignToNextWaiter_NeedsGate(LockEntry entry, string? handoffKind, TimeSpan now)
    {
        if (Waiters.First is not { } next || !entry.HasTerms(next.Terms))
            return ReleaseUnused_NeedsGate(entry);

        Waiters.Remove(next);
        var token = entry.Tokens.Take();
        var step = AssignToWaiter_NeedsGate(entry, next, token, handoffKind, now);
        var isFirstLease = handoffKind != LockResults.Local;
        var sendsNow = PlanConfirmation_NeedsGate(entry, isFirstLease, now);
        if (!sendsNow)
            return step;

        var tokenCount = BeginTokenRequest_NeedsGate(entry);
        return step with { TokenCount = tokenCount };
    }
}
