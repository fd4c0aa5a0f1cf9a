using System.Globalization;
using RedisLocking.Configuration;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Turns held leases into detached leases, and takes free locks as detached leases.</summary>
/// <param name="host">The host of the leases.</param>
/// <param name="sweeper">Removes ids from Redis that no longer have a holder.</param>
/// <param name="acks">Waits until replicas have a grant. Null if grants do not wait for replicas.</param>
/// <param name="longestTtl">The longest allowed TTL. Null allows any.</param>
/// <param name="attach">Returns the detached lease that a part of a handle describes.</param>
internal sealed class LeaseDetacher(LeaseHost host, Sweeper sweeper, ReplicaAcks? acks, TimeSpan? longestTtl, Func<DetachedGrant, IDetachedLease> attach)
{
    /// <summary>
    /// Turns a pinned hold into a detached lease. The process creates the handle before it calls Redis, so it can ask
    /// again if an answer is lost. If no answer comes at all, the lease ends. The detached lease is then removed, because
    /// no caller has its handle.
    /// </summary>
    /// <exception cref="ArgumentException">The TTL is too long.</exception>
    /// <exception cref="LockLostException">The hold no longer has the lock.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer. If the script may have run, the hold is lost.</exception>
    public async Task<Detachment> DetachAsync(ScriptedKind kind, Hold hold, TimeSpan ttl)
    {
        LongestTtl.ThrowIfExceeded(longestTtl, ttl, "a handle of lock", hold.Keys.Name, nameof(ttl));
        var secret = DetachedGrant.NewSecret();
        var minHold = hold.For.MinHoldLeftAfter(host.Clock.Now - hold.Lease!.MinHoldFrom);
        var before = DetachedGrant.IdBeforeToken(hold.Keys.Name, hold.For.Owner, ttl, minHold, secret);
        var token = await LeaseReplacement.RunAsync(
            hold,
            deadline => DetachAsync(kind, hold, before, ttl, deadline),
            kind.Store.OperationDeadline,
            "detached",
            () => sweeper.Sweep(hold.Id, () => DeleteAsync(kind, hold.Keys, hold.Id, before, ttl))).ConfigureAwait(false);
        if (token is not { } granted)
            throw new LockLostException(hold.Keys.Name, $"The lease of lock '{hold.Keys.Name}' is lost: {LossCause.Refused.Why}. Somebody else may hold it now.");

        var grant = new DetachedGrant(hold.Keys.Name, kind.DetachedSuffix, hold.For.Owner, ttl, granted, secret, minHold);
        return new Detachment(grant, attach(grant));
    }

    /// <summary>
    /// Takes a free lock as a detached lease, in one call. The process creates the handle before it calls Redis. If the
    /// answer is lost, it can therefore find the lease by the beginning of its id, which is unique. If no caller gets the
    /// handle, the lease is removed.
    /// </summary>
    /// <returns>Null if another caller holds the lock.</returns>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    public async Task<Detachment?> TakeAsync(ScriptedKind kind, LockKeys keys, LeaseTerms terms)
    {
        var secret = DetachedGrant.NewSecret();
        var call = new HandleGrantCall(keys, DetachedGrant.IdBeforeToken(keys.Name, terms.Owner, terms.Ttl, terms.MinHold, secret), terms.Ttl);
        kind.Store.Acquires.Send(call);
        long token;
        try
        {
            token = await call.Answer.ConfigureAwait(false);
        }
        catch (StoreFailure failure) when (failure.MayHaveRun)
        {
            token = kind.Store.KeepsUnansweredGrants ? await AskAfterAsync(kind, call, terms.Ttl).ConfigureAwait(false) : 0;
            if (token == 0)
            {
                sweeper.Sweep(call.Id, () => DeleteAsync(kind, keys, call.Id, call.Id, terms.Ttl));
                throw;
            }
        }

        if (token <= 0)
            return null;
        var grant = new DetachedGrant(keys.Name, kind.DetachedSuffix, terms.Owner, terms.Ttl, new FencingToken(token), secret, terms.MinHold);
        return new Detachment(grant, attach(grant));
    }

    private async Task<long> DetachAsync(ScriptedKind kind, Hold hold, string before, TimeSpan ttl, TimeSpan deadline)
    {
        var token = await kind.Scripts.DetachAsync(hold.Keys, hold.Id, before, kind.DetachedSuffix, ttl, deadline).ConfigureAwait(false);
        if (token != 0 && acks is not null)
            await acks.WaitAsync(hold.Keys.Lock, DetachedId(kind, before, token)).ConfigureAwait(false);
        return token;
    }

    // No lease has the incomplete id, so this call detaches nothing. It only reports what happened to the first call.
    private Task<long> AskAfterAsync(ScriptedKind kind, HandleGrantCall call, TimeSpan ttl) =>
        LostAnswer.FindTokenAsync(() => kind.Scripts.DetachAsync(call.Keys, call.Id, call.Id, kind.DetachedSuffix, ttl, call.Deadline), host.Clock, call.Deadline);

    // The lease may have its detached id or still the old one. Neither has a holder.
    private async Task<bool> DeleteAsync(ScriptedKind kind, LockKeys keys, string leaseId, string idBeforeToken, TimeSpan ttl)
    {
        var token = await kind.Scripts.DetachAsync(
            keys, leaseId, idBeforeToken, kind.DetachedSuffix, ttl, host.Clock.Now + kind.Store.OperationDeadline).ConfigureAwait(false);
        return token != 0 && await kind.Store.LeaveAsync(keys, DetachedId(kind, idBeforeToken, token)).ConfigureAwait(false);
    }

    private static string DetachedId(ScriptedKind kind, string idBeforeToken, long token) =>
        string.Create(CultureInfo.InvariantCulture, $"{idBeforeToken}{token}{kind.DetachedSuffix}");
}
