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
        hold.Tokens.OnRequestCompleted();

        // The hold was released or lost while the request was in flight. The request can't recreate its ID, so no sweep is needed.
        // The holder's release removes the ID, and EndTurn does so if the hold is between two leases.
        if (_hold != hold)
            return Step.Nothing;

        var now = Now;
        RecordExtension_NeedsGate(hold, reply, sent, now);
        if (_stage != Stage.ToppingUp)
            return Step.Nothing;

        // The answer may be older than the TTL, for example after a pause of this process.
        var isHeld = reply.IsHeld && !hold.IsOverAt(now);
        var mayPass = isHeld && (!_othersWait || _turn.MayPassAt(now));
        var isReady = IsReadyToPass_NeedsGate(hold);
        if (mayPass && !isReady && hold.Tokens.AreExpected)
            return Step.Nothing; // The reply to another request decides.

        var step = mayPass && isReady ? GiveToNext_NeedsGate(hold, LockResults.Local, now) : BeginRelease_NeedsGate(hold, answer: null);

        // If the hold is over, the lock may be free. The next attempt then decides the waits that have ended.
        if (!isHeld && failure is null)
            return step;
        return Refuse_NeedsGate(step, TakeOverdue_NeedsGate(failure), failure);
    }

    private void RecordExtension_NeedsGate(Hold hold, ExtendReply reply, TimeSpan sent, TimeSpan now)
    {
        _othersWait = reply.OthersWait;
        hold.IsContended |= reply.OthersWait;
        if (!reply.IsHeld)
        {
            _turn.End();
            return;
        }

        hold.Extended(sent);
        _turn.Confirm(_kind, reply.OthersWait, Waiters.Count, sent, now);

        // Redis can run overlapping requests in any order. Using only the last reply of such a group keeps the tokens increasing.
        if (!hold.Tokens.AreExpected)
            hold.Tokens = new HoldTokens(reply.Token, reply.Count);
    }
}
