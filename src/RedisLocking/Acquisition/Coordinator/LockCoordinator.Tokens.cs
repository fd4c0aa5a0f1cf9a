using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that reserve a block of consecutive fencing tokens for local waiters. The same call confirms that Redis still has the lock
/// entry. For a limited time after that, called the <em>budget</em>, the entry can pass between local waiters without another call (see <see cref="Turn"/>).
/// </summary>
/// <remarks>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>turn</em> is the period for which
/// this process keeps the lock and passes it between local callers. A waiter is <em>overdue</em> if it has no time left and waits only for the result of a
/// pending call. To <em>sweep</em> an ID is to remove it from Redis in the background, with retries. Methods that end in <c>_NeedsGate</c> run under an
/// in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator
{
    // The result is only an estimate, so it's safe to call this method without the gate. An unshared coordinator reserves only one token. If its entry passes
    // to other waiters, the PermitQueue fetches their tokens separately.
    private ushort EstimateTokenCount()
    {
        if (!IsShared)
            return 1;

        var waiterCount = _waiters.Count;
        var expectedFollowers = _waiters.First?.ExpectedFollowers ?? 0;
        var expectedWaiters = Math.Max(waiterCount, 1 + expectedFollowers);
        return _tokenEstimator.Estimate(expectedWaiters);
    }

    /// <summary>Records that a token request is about to be sent, and returns the number of tokens to request.</summary>
    private int BeginTokenRequest_NeedsGate(LockEntry entry)
    {
        int wanted = EstimateTokenCount();

        // If the budget expired before the block was used up, hold times are long, and a larger block would be wasted too.
        if (entry.Tokens.Remaining > 0)
            wanted = Math.Min(wanted, (2 * entry.Tokens.Used) + 1);

        // While a holder is working, it isn't known yet whether the current block is too large, and the reply replaces that block.
        if (_stage == Stage.Held)
            wanted = Math.Max(wanted, entry.Tokens.Remaining);
        entry.Tokens.OnRequestSent(wanted);
        return wanted;
    }

    /// <summary>Applies the result of a token request. If the entry was waiting for it, passes the entry on or releases it in Redis.</summary>
    protected virtual Step ApplyFetchedTokens_NeedsGate(LockEntry entry, ExtendReply reply, TimeSpan sentAt, StoreFailure? failure)
    {
        entry.Tokens.OnRequestCompleted();

        // The entry was released or lost while the request was in flight. The request can't recreate its ID, so no sweep is needed. The holder's
        // release removes the ID, and EndTurn does so if the entry is between two leases.
        if (_entry != entry)
            return Step.None;

        var now = Now;
        RecordExtension_NeedsGate(entry, reply, sentAt, now);
        if (_stage != Stage.FetchingTokens)
            return Step.None;

        // The reply might be older than the TTL, for example if this process was paused.
        var isHeld = reply.IsHeld && !entry.IsInvalidAt(now);
        var mayPass = isHeld && MayKeepLock_NeedsGate(now);
        var isReady = IsReadyToPass_NeedsGate(entry);
        if (mayPass && !isReady && entry.Tokens.HasPendingRequest)
            return Step.None; // Wait for the reply to the other pending request.

        Step step;
        if (mayPass && isReady)
            step = AssignToNextWaiter_NeedsGate(entry, LockResults.Local, now);
        else
            step = BeginRelease_NeedsGate(entry, releaseResult: null);

        // If the entry is lost, the lock might be free, so let the next attempt decide the outcome for the waiters that have timed out.
        if (!isHeld && failure is null)
            return step;

        var overdue = TakeOverdue_NeedsGate(failure);
        return AddRejections_NeedsGate(step, overdue, failure);
    }

    private void RecordExtension_NeedsGate(LockEntry entry, ExtendReply reply, TimeSpan sentAt, TimeSpan now)
    {
        _isOtherProcessWaiting = reply.OthersWait;
        entry.IsContended |= reply.OthersWait;
        if (!reply.IsHeld)
        {
            _turn.End();
            return;
        }

        entry.OnExtended(sentAt);
        _turn.Confirm(_kind, reply.OthersWait, Waiters.Count, sentAt, now);

        // Redis can run overlapping requests in any order. Using only the last reply of such a group keeps the tokens increasing.
        if (!entry.Tokens.HasPendingRequest)
            entry.Tokens = new ReservedTokens(reply.Token, reply.Count);
    }
}
