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
    protected virtual bool TryPass_NeedsGate(Hold hold, TimeSpan now, out Step step)
    {
        step = Step.Nothing;
        if (!CanPass_NeedsGate(hold, now))
            return false;

        _turn.OnReleased(now);

        // Expire the budget, so that the entry's TTL is reset before the next holder starts.
        if (hold.IsShortAt(now))
            _turn.EndBudget();

        if (IsReadyToPass_NeedsGate(hold))
        {
            step = GiveToNext_NeedsGate(hold, LockResults.Local, now);
            return true;
        }

        // A request that is already in flight might be too old to confirm this release, so an unconfirmed release sends its own.
        MoveTo_NeedsGate(Stage.ToppingUp);
        if (!_turn.IsReleaseConfirmed || !hold.Tokens.AreExpected)
            step = Step.FetchTokens(hold, ExpectTokens_NeedsGate(hold));
        return true;
    }

    /// <summary>Returns whether a released entry can pass to the next waiter without another reply from Redis.</summary>
    private bool IsReadyToPass_NeedsGate(Hold hold) => _turn.IsReleaseConfirmed && hold.Tokens.Left > 0;

    /// <summary>
    /// Returns whether the entry can pass to the next local waiter. That waiter must have the same lease settings. If another process is
    /// waiting, the budget or the turn must still be running.
    /// </summary>
    private bool CanPass_NeedsGate(Hold hold, TimeSpan now)
    {
        if (_stage != Stage.Held || Waiters.First is not { } next)
            return false;

        var isUsable = hold.HasTermsOf(next.Terms) && !hold.IsOverAt(now) && !hold.IsPinned;
        return isUsable && _kind.LocalPassBudget > TimeSpan.Zero && (!_othersWait || _turn.MayPassAt(now));
    }

    /// <summary>Gives an entry that has a fencing token left to the first waiter, or releases it in Redis if that waiter can't use it.</summary>
    private Step GiveToNext_NeedsGate(Hold hold, string? how, TimeSpan now)
    {
        if (Waiters.First is not { } next || !hold.HasTermsOf(next.Terms))
            return GiveBack_NeedsGate(hold);

        Waiters.Remove(next);
        var step = Give_NeedsGate(hold, next, hold.Tokens.Take(), how, now);

        // If hold times are short, fetch the tokens for the next callers while the first one holds the lock.
        var needsFetch = _turn.NeedsAnswerAt(now) || (how != LockResults.Local && _grants.PassedOnInLastTurn && hold.Tokens.Left == 0);
        if (needsFetch && Waiters.Count > 0 && !hold.Tokens.AreExpected && !hold.IsPinned)
            return step with { Tokens = ExpectTokens_NeedsGate(hold) };
        return step;
    }
}
