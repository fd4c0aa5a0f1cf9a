using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>The part of the coordinator that reserves fencing tokens for the local waiters. The same call confirms the hold.</summary>
internal partial class LockCoordinator
{
    // Only an estimate, so an attempt reads it without the gate. A PermitQueue fetches its tokens itself.
    private ushort TokensWanted() => IsShared ? _grants.TokensWanted(here: Math.Max(_waiters.Count, 1 + (_waiters.First?.Followers ?? 0))) : (ushort)1;

    private int ExpectTokens_NeedsGate(Hold hold)
    {
        // If the budget has ended a block that was not used up, the holds are long, and a larger block would be wasted too.
        var wanted = hold.Tokens.Left > 0 ? Math.Min(TokensWanted(), (2 * hold.Tokens.Used) + 1) : TokensWanted();

        // Beside the work it is not known yet whether the block is too large, and the answer replaces it.
        if (_stage == Stage.Held)
            wanted = Math.Max(wanted, hold.Tokens.Left);
        hold.Tokens.Expect(wanted);
        return wanted;
    }

    protected virtual Step ApplyFetchedTokens_NeedsGate(Hold hold, ExtendReply reply, TimeSpan sent, StoreFailure? failure)
    {
        hold.Tokens.Expect(0);
        if (_hold != hold)
        {
            // The hold was lost in the meantime and will not be released. The call may have kept its lease alive in
            // Redis.
            return Step.Sweep(hold.Id);
        }

        _othersWait = reply.OthersWait;
        hold.IsContended |= reply.OthersWait;
        var now = Now;
        if (reply.IsHeld)
        {
            hold.Extended(sent);
            hold.Tokens = new HoldTokens(reply.Token, reply.Count);
            _turn.Confirm(_kind, reply.OthersWait, Waiters.Count, sent, now);
        }
        else
        {
            _turn.End();
        }

        if (_stage != Stage.ToppingUp)
            return Step.Nothing;

        // The answer may be older than the TTL, for example after a pause of this process.
        var isHeld = reply.IsHeld && !hold.IsOverAt(now);
        var step = isHeld && _turn.HasBudgetAt(now) ? GiveToNext_NeedsGate(hold, LockResults.Local, now) : BeginRelease_NeedsGate(hold, answer: null);

        // If the hold is over, the lock may be free. The next attempt then decides the waits that have ended.
        if (!isHeld && failure is null)
            return step;
        return Refuse_NeedsGate(step, TakeOverdue_NeedsGate(failure), failure);
    }
}
