using RedisLocking.Contention;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.DetachedLeases;

/// <summary>A detached lease in Redis, as its handle describes it.</summary>
internal class RedisDetachedLease(DetachedGrant grant, ScriptedKind kind, LockKeys keys, LockTable table, ContentionServices services) : IDetachedLease
{
    private string? _leaseId;

    public LockName Name => grant.Name;

    public string LeaseId => _leaseId ??= grant.LeaseId;

    public string? Owner => grant.Owner;

    public TimeSpan Ttl => grant.Ttl;

    public FencingToken FencingToken => grant.Token;

    public DetachedGrant Grant => grant;

    public LockKeys Keys => keys;

    /// <summary>The logical database of the lock.</summary>
    public int? Database => services.Host.Connection?.Database;

    /// <summary>Null if a release frees the lock at once.</summary>
    public MinHoldEnd? MinHoldEnd => grant.MinHold is { } time ? new MinHoldEnd(time, grant.Token.Value) : null;

    private LockMetrics Metrics => services.Host.Metrics;

    public async ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var milliseconds = await kind.Scripts.CheckAsync(keys, LeaseId).ConfigureAwait(false);
            return milliseconds < 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
        }
        catch (StoreFailure failure)
        {
            throw Unavailable("looked at", failure);
        }
    }

    public async ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return await SendRenewalAsync().ConfigureAwait(false) is not null;
    }

    public async ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var wasHeld = await SendReleaseAsync().ConfigureAwait(false);
            Metrics.Released(kind.Name, wasHeld ? LockResults.Released : LockResults.NotOurs);
            return wasHeld;
        }
        catch (StoreFailure failure)
        {
            Metrics.Released(kind.Name, LockResults.Unavailable);
            if (failure.MayHaveRun && MinHoldEnd is { } end)
                services.MinHolds.Sweep(kind.Store, keys, LeaseId, end);
            else if (failure.MayHaveRun)
                services.Sweep(kind.Store, keys, LeaseId);
            throw Unavailable("released", failure);
        }
    }

    public async ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (await SendRenewalAsync().ConfigureAwait(false) is { } sent)
            return table.Adopt(new AttachedKind(kind, this, services), keys, grant.Terms, LeaseId, LeaseClock.Deadline(sent, grant.Ttl), grant.Token);
        throw new LockLostException(Name, $"The detached lease of lock '{Name}' has ended: its TTL ended, it was released, or the lock was taken away. Somebody else may hold it now.");
    }

    private Task<bool> SendReleaseAsync()
    {
        if (MinHoldEnd is { } end)
            return kind.Store.LeaveAtAsync(keys, LeaseId, end);
        var call = new DetachedCall(keys, LeaseId, default, services.Host.Clock);
        kind.Store.Releases.Send(call);
        return call.Answer;
    }

    /// <summary>Renews the lease and returns when the call was sent. Returns null if the lease has ended.</summary>
    private async Task<TimeSpan?> SendRenewalAsync()
    {
        var call = new DetachedCall(keys, LeaseId, new BatchedTerms(LeaseClock.Milliseconds(grant.Ttl), Tokens: 0), services.Host.Clock);
        kind.Store.Renewals.Send(call);
        try
        {
            var isRenewed = await call.Answer.ConfigureAwait(false);
            Metrics.Renewed(kind.Name, isRenewed ? LockResults.Renewed : LockResults.Refused);
            return isRenewed ? call.Sent : null;
        }
        catch (StoreFailure failure)
        {
            Metrics.Renewed(kind.Name, LockResults.Unavailable);
            throw Unavailable("renewed", failure);
        }
    }

    private LockUnavailableException Unavailable(string what, StoreFailure failure) =>
        new(Name, $"The detached lease of lock '{Name}' could not be {what}, and it is unknown whether it still exists: {failure.Message}.", failure);
}
