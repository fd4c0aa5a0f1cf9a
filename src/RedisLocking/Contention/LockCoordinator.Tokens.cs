using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Contains the transitions that reserve fencing tokens for local waiters. The same call confirms that Redis still has the lock entry.</summary>
internal partial class LockCoordinator
{
    // This is only an estimate, so an attempt can read it without the gate. A PermitQueue fetches its own tokens.
    private ushort TokensWanted()
    {
        if (!IsShared)
            return 1;

        var expectedWaiters = Math.Max(_waiters.Count, 1 + (_waiters.First?.Followers ?? 0));
        return _grants.TokensWanted(expectedWaiters);
    }

    private int ExpectTokens_NeedsGate(Hold hold)
    {
        // If the budget expired before the block was used up, hold times are long, and a larger block would be wasted too.
        var wanted = hold.Tokens.Left > 0 ? Math.Min(TokensWanted(), (2 * hold.Tokens.Used) + 1) : TokensWanted();

        // While a holder is working, it isn't known yet whether the current block is too large, and the reply replaces that block.
        if (_stage == Stage.Held)
            wanted = Math.Max(wanted, hold.Tokens.Left);
        hold.Tokens.Expect(wanted);
        return wanted;
    }

    protected virtual Step ApplyFetchedTokens_NeedsGate(Hold hold, ExtendReply reply, TimeSpan sent, StoreFailure? failure)
    {
        hold.Tokens.OnRequestCompleted();

        // The entry was released or lost while the request was in flight. The request can't recreate its ID, so no sweep is needed. The holder's
        // release removes the ID, and EndTurn does so if the entry is between two leases.
        if (_hold != hold)
            return Step.Nothing;

        var now = Now;
        RecordExtension_NeedsGate(hold, reply, sent, now);
        if (_stage != Stage.ToppingUp)
            return Step.Nothing;

        // The reply might be older than the TTL, for example if this process was paused.
        var isHeld = reply.IsHeld && !hold.IsOverAt(now);
        var mayPass = isHeld && (!_othersWait || _turn.MayPassAt(now));
        var isReady = IsReadyToPass_NeedsGate(hold);
        if (mayPass && !isReady && hold.Tokens.AreExpected)
            return Step.Nothing; // Wait for the reply to the other pending request.

        var step = mayPass && isReady ? GiveToNext_NeedsGate(hold, LockResults.Local, now) : BeginRelease_NeedsGate(hold, answer: null);

        // If the entry is lost, the lock might be free, so let the next attempt decide the outcome for the waiters that have timed out.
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
