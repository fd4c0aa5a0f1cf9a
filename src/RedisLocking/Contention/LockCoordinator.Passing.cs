using RedisLocking.Diagnostics;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions that pass a lock entry to the next local waiter without releasing it in Redis. <see cref="Turn"/> limits how long
/// this continues while other processes are waiting.
/// </summary>
internal partial class LockCoordinator
{
    /// <summary>Passes a released entry to the next local waiter. Returns false if it must be released in Redis instead.</summary>
    protected virtual bool TryPass_NeedsGate(LockEntry entry, TimeSpan now, out Step step)
    {
        step = Step.None;
        if (!CanPass_NeedsGate(entry, now))
            return false;

        _turn.OnReleased(now);

        // Expire the budget, so that the entry's TTL is reset before the next holder starts.
        if (entry.NeedsExtensionAt(now))
            _turn.EndBudget();

        if (IsReadyToPass_NeedsGate(entry))
        {
            step = GiveToNext_NeedsGate(entry, LockResults.Local, now);
            return true;
        }

        // A request that is already in flight might be too old to confirm this release, so an unconfirmed release sends its own.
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
    /// Returns whether the entry can pass to the next local waiter. That waiter must have the same lease settings. If another process is
    /// waiting, the budget or the turn must still be running.
    /// </summary>
    private bool CanPass_NeedsGate(LockEntry entry, TimeSpan now)
    {
        if (_stage != Stage.Held || Waiters.First is not { } next)
            return false;

        var isUsable = entry.HasTerms(next.Terms) && !entry.IsOverAt(now) && !entry.IsPinned;
        return isUsable && _kind.LocalPassBudget > TimeSpan.Zero && (!_othersWait || _turn.MayPassAt(now));
    }

    /// <summary>Gives an entry that has a fencing token left to the first waiter, or releases it in Redis if that waiter can't use it.</summary>
    private Step GiveToNext_NeedsGate(LockEntry entry, string? handoffKind, TimeSpan now)
    {
        if (Waiters.First is not { } next || !entry.HasTerms(next.Terms))
            return ReleaseUnused_NeedsGate(entry);

        Waiters.Remove(next);
        var token = entry.Tokens.Take();
        var step = Give_NeedsGate(entry, next, token, handoffKind, now);

        // If hold times are short, fetch the tokens for the next callers while the first one holds the lock.
        var expectsToNeedTokens = handoffKind != LockResults.Local && _tokenEstimator.PassedOnInLastTurn && entry.Tokens.Remaining == 0;
        var needsReply = _turn.NeedsReplyAt(now) || expectsToNeedTokens;
        var shouldFetch = needsReply && Waiters.Count > 0 && !entry.Tokens.HasPendingRequest && !entry.IsPinned;
        if (!shouldFetch)
            return step;

        var tokenCount = BeginTokenRequest_NeedsGate(entry);
        return step with { TokenCount = tokenCount };
    }
}
