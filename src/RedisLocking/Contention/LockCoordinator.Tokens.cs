using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Contains the transitions that reserve fencing tokens for local waiters. The same call confirms that Redis still has the lock entry.</summary>
internal partial class LockCoordinator
{
    // This is only an estimate, so an attempt can read it without the gate. A PermitQueue fetches its own tokens.
    private ushort EstimateTokenCount()
    {
        if (!IsShared)
            return 1;

        var expectedWaiters = Math.Max(_waiters.Count, 1 + (_waiters.First?.ExpectedFollowers ?? 0));
        return _tokenEstimator.Estimate(expectedWaiters);
    }

    /// <summary>Records that a token request is about to be sent, and returns the number of tokens to request.</summary>
    private int BeginTokenRequest_NeedsGate(LockEntry entry)
    {
        // If the budget expired before the block was used up, hold times are long, and a larger block would be wasted too.
        var wanted = entry.Tokens.Remaining > 0 ? Math.Min(EstimateTokenCount(), (2 * entry.Tokens.Used) + 1) : EstimateTokenCount();

        // While a holder is working, it isn't known yet whether the current block is too large, and the reply replaces that block.
        if (_stage == Stage.Held)
            wanted = Math.Max(wanted, entry.Tokens.Remaining);
        entry.Tokens.OnRequestSent(wanted);
        return wanted;
    }

    protected virtual Step ApplyFetchedTokens_NeedsGate(LockEntry entry, ExtendReply reply, TimeSpan sent, StoreFailure? failure)
    {
        entry.Tokens.OnRequestCompleted();

        // The entry was released or lost while the request was in flight. The request can't recreate its ID, so no sweep is needed. The holder's
        // release removes the ID, and EndTurn does so if the entry is between two leases.
        if (_entry != entry)
            return Step.None;

        var now = Now;
        RecordExtension_NeedsGate(entry, reply, sent, now);
        if (_stage != Stage.FetchingTokens)
            return Step.None;

        // The reply might be older than the TTL, for example if this process was paused.
        var isHeld = reply.IsHeld && !entry.IsOverAt(now);
        var mayPass = isHeld && (!_othersWait || _turn.MayPassAt(now));
        var isReady = IsReadyToPass_NeedsGate(entry);
        if (mayPass && !isReady && entry.Tokens.HasPendingRequest)
            return Step.None; // Wait for the reply to the other pending request.

        Step step;
        if (mayPass && isReady)
            step = GiveToNext_NeedsGate(entry, LockResults.Local, now);
        else
            step = BeginRelease_NeedsGate(entry, releaseResult: null);

        // If the entry is lost, the lock might be free, so let the next attempt decide the outcome for the waiters that have timed out.
        if (!isHeld && failure is null)
            return step;

        var overdue = TakeOverdue_NeedsGate(failure);
        return Reject_NeedsGate(step, overdue, failure);
    }

    private void RecordExtension_NeedsGate(LockEntry entry, ExtendReply reply, TimeSpan sent, TimeSpan now)
    {
        _othersWait = reply.OthersWait;
        entry.IsContended |= reply.OthersWait;
        if (!reply.IsHeld)
        {
            _turn.End();
            return;
        }

        entry.OnExtended(sent);
        _turn.Confirm(_kind, reply.OthersWait, Waiters.Count, sent, now);

        // Redis can run overlapping requests in any order. Using only the last reply of such a group keeps the tokens increasing.
        if (!entry.Tokens.HasPendingRequest)
            entry.Tokens = new ReservedTokens(reply.Token, reply.Count);
    }
}
