using System.Globalization;
using RedisLocking.Configuration;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Converts held leases to detached leases, and acquires free locks as detached leases.</summary>
/// <remarks>
/// A <em>detached lease</em> isn't tied to a process: any process that has its <em>handle</em> can renew or release it. A <em>lock entry</em> is an
/// acquisition that this process holds in Redis. It's <em>pinned</em> if it can't pass to another local caller. To <em>sweep</em> an ID is to remove it from
/// Redis in the background, with retries.
/// </remarks>
/// <param name="host">The host of the leases.</param>
/// <param name="sweeper">Removes IDs that no longer have a holder from Redis.</param>
/// <param name="acks">Waits for replicas to acknowledge an acquisition, or null if acknowledgments aren't required.</param>
/// <param name="maxTtl">The maximum TTL, or null for no limit.</param>
/// <param name="attach">Creates the detached lease for one lock of a handle.</param>
internal sealed class LeaseDetacher(LeaseHost host, Sweeper sweeper, ReplicaAcks? acks, TimeSpan? maxTtl, Func<DetachedGrant, IDetachedLease> attach)
{
    /// <summary>
    /// Converts a pinned lock entry to a detached lease. The handle's secret is created before Redis is called, so the call can be retried if its
    /// reply is lost. If no reply arrives at all, the lease is lost, and the detached lease is removed because no caller has its handle.
    /// </summary>
    /// <exception cref="ArgumentException">The TTL is too long.</exception>
    /// <exception cref="LockLostException">The entry no longer holds the lock.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the script might have run, the entry is lost.</exception>
    public async Task<Detachment> DetachAsync(ScriptedKind kind, LockEntry entry, TimeSpan ttl)
    {
        TtlLimit.ThrowIfExceeded(maxTtl, ttl, "a handle of lock", entry.Keys.Name, nameof(ttl));
        var secret = DetachedGrant.CreateSecret();
        var heldFor = host.Clock.Now - entry.Lease!.MinHoldStartedAt;
        var minHold = entry.LeaseTerms.GetRemainingMinHold(heldFor);
        var idBeforeToken = DetachedGrant.CreateIdPrefix(entry.Keys.Name, entry.LeaseTerms.Owner, ttl, minHold, secret);
        var token = await LeaseReplacement.RunAsync(
            entry,
            run: deadline => DetachAndAcknowledgeAsync(kind, entry, idBeforeToken, ttl, deadline),
            timeout: kind.Store.OperationDeadline,
            operation: "detached",
            sweep: () => sweeper.Sweep(entry.Id, () => DeleteAsync(kind, entry.Keys, entry.Id, idBeforeToken, ttl))).ConfigureAwait(false);
        if (token is not { } granted)
            throw LossCause.Rejected.ToException(entry.Keys.Name);

        var grant = new DetachedGrant(entry.Keys.Name, kind.DetachedSuffix, entry.LeaseTerms.Owner, ttl, granted, secret, minHold);
        return new Detachment(grant, attach(grant));
    }

    /// <summary>
    /// Acquires a free lock as a detached lease in a single call. The ID prefix is unique and is created before Redis is called, so the lease can be
    /// found by that prefix if the reply is lost. If no caller receives the handle, the lease is removed.
    /// </summary>
    /// <returns>The detached lease, or null if another caller holds the lock.</returns>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public Task<Detachment?> AcquireAsync(ScriptedKind kind, LockKeys keys, LeaseTerms terms) => AttemptAsync(kind, keys, terms, lostCall: null);

    /// <summary>Makes an attempt with a new ID. If the first attempt is lost and hasn't acquired the lock, makes one more within the same deadline.</summary>
    private async Task<Detachment?> AttemptAsync(ScriptedKind kind, LockKeys keys, LeaseTerms terms, DetachedAcquireCall? lostCall)
    {
        var secret = DetachedGrant.CreateSecret();
        var idBeforeToken = DetachedGrant.CreateIdPrefix(keys.Name, terms.Owner, terms.Ttl, terms.MinHold, secret);
        var call = new DetachedAcquireCall(keys, idBeforeToken, terms.Ttl);
        var sentAt = host.Clock.Now;
        if (lostCall is null)
        {
            kind.Store.Acquires.Send(call);
        }
        else
        {
            call.Deadline = lostCall.Deadline;
            kind.Store.RetryAcquire(call);
        }

        long token;
        try
        {
            token = await call.Reply.ConfigureAwait(false);
            if (token > 0)
                kind.ThrowIfStale(sentAt, terms.Ttl);
        }
        catch (StoreFailure failure) when (failure.MayHaveRun)
        {
            var recoveredToken = await RecoverLostReplyAsync(kind, call, terms.Ttl, failure).ConfigureAwait(false);
            if (recoveredToken is null or 0)
            {
                sweeper.Sweep(call.Id, () => DeleteAsync(kind, keys, leaseId: idBeforeToken, idBeforeToken, terms.Ttl));
                var canRetry = recoveredToken == 0 && lostCall is null;
                if (!canRetry)
                    throw;
                return await AttemptAsync(kind, keys, terms, lostCall: call).ConfigureAwait(false);
            }

            token = recoveredToken.Value;
        }

        var isConflict = token <= 0;
        if (isConflict)
            return null;
        var grant = new DetachedGrant(keys.Name, kind.DetachedSuffix, terms.Owner, terms.Ttl, new FencingToken(token), secret, terms.MinHold);
        return new Detachment(grant, attach(grant));
    }

    /// <summary>Detaches the entry and waits for any required replicas. Returns the fencing token, or 0 if Redis no longer has the entry.</summary>
    private async Task<long> DetachAndAcknowledgeAsync(ScriptedKind kind, LockEntry entry, string idBeforeToken, TimeSpan ttl, TimeSpan deadline)
    {
        var sentAt = host.Clock.Now;
        var token = await kind.ScriptStore.DetachAsync(entry.Keys, entry.Id, idBeforeToken, kind.DetachedSuffix, ttl, deadline).ConfigureAwait(false);
        if (token == 0)
            return 0;

        kind.ThrowIfStale(sentAt, ttl);
        if (acks is not null)
            await acks.WaitAsync(entry.Keys.Lock, GetDetachedId(kind, idBeforeToken, token)).ConfigureAwait(false);
        return token;
    }

    /// <summary>Returns the fencing token of an acquire call whose reply was lost, 0 if it hasn't acquired the lock, or null if that's unknown.</summary>
    private async Task<long?> RecoverLostReplyAsync(ScriptedKind kind, DetachedAcquireCall call, TimeSpan ttl, StoreFailure failure)
    {
        if (!kind.Store.CanRecoverLostReplies || !LostReplyRetry.CanRetry(failure, host.Clock, call.Deadline))
            return null;

        try
        {
            // No lease has the incomplete ID, so this call detaches nothing. It only reports the outcome of the first call.
            return await kind.ScriptStore.DetachAsync(call.Keys, leaseId: call.Id, idBeforeToken: call.Id, kind.DetachedSuffix, ttl, call.Deadline)
                .ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The caller receives the failure of the acquire call.
            return null;
        }
    }

    /// <summary>
    /// Removes a lease that no caller has received. Redis might have it under its detached ID or still under its previous ID, so this method first
    /// detaches it again, which reveals the fencing token in the detached ID.
    /// </summary>
    private async Task<bool> DeleteAsync(ScriptedKind kind, LockKeys keys, string leaseId, string idBeforeToken, TimeSpan ttl)
    {
        var deadline = host.Clock.Now + kind.Store.OperationDeadline;
        var token = await kind.ScriptStore.DetachAsync(keys, leaseId, idBeforeToken, kind.DetachedSuffix, ttl, deadline).ConfigureAwait(false);
        if (token == 0)
            return false;
        return await kind.Store.LeaveAsync(keys, GetDetachedId(kind, idBeforeToken, token)).ConfigureAwait(false);
    }

    private static string GetDetachedId(ScriptedKind kind, string idBeforeToken, long token) =>
        string.Create(CultureInfo.InvariantCulture, $"{idBeforeToken}{token}{kind.DetachedSuffix}");
}
