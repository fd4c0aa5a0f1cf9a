using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.DetachedLeases;

/// <summary>Represents a detached lease in Redis, as described by its handle.</summary>
/// <remarks>
/// A <em>detached lease</em> isn't tied to a process: any process that has its <em>handle</em> can renew or release it. To <em>sweep</em> an ID is to remove
/// it from Redis in the background, with retries.
/// </remarks>
internal class RedisDetachedLease(DetachedGrant grant, ScriptedKind kind, LockKeys keys, LockTable table, AcquisitionServices services) : IDetachedLease
{
    private string? _leaseId;

    public LockName Name => grant.Name;

    public string LeaseId => _leaseId ??= grant.LeaseId;

    public string? Owner => grant.Owner;

    public TimeSpan Ttl => grant.Ttl;

    public FencingToken FencingToken => grant.Token;

    public DetachedGrant Grant => grant;

    public LockKeys Keys => keys;

    /// <summary>Gets the logical database of the lock.</summary>
    public int? Database => services.Host.Connection?.Database;

    /// <summary>Gets the end of the minimum hold time, or null if a release makes the lock available immediately.</summary>
    public MinHoldEnd? MinHoldEnd => grant.MinHold is { } time ? new MinHoldEnd(time, grant.Token.Value) : null;

    private LockMetrics Metrics => services.Host.Metrics;

    public async ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var sentAt = services.Host.Clock.Now;
            var milliseconds = await kind.ScriptStore.CheckAsync(keys, LeaseId).ConfigureAwait(false);
            if (milliseconds < 0)
                return null;

            var remaining = TimeSpan.FromMilliseconds(milliseconds);
            kind.ThrowIfStale(sentAt, remaining);
            return remaining;
        }
        catch (StoreFailure failure)
        {
            throw CreateUnavailableException("checked", failure);
        }
    }

    public async ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var renewedAt = await RenewCoreAsync().ConfigureAwait(false);
        return renewedAt is not null;
    }

    public async ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var wasHeld = await SendReleaseAsync().ConfigureAwait(false);
            Metrics.RecordRelease(kind.Name, wasHeld ? LockResults.Released : LockResults.NotOurs);
            return wasHeld;
        }
        catch (StoreFailure failure)
        {
            Metrics.RecordRelease(kind.Name, LockResults.Unavailable);
            if (failure.MayHaveRun)
                SweepAfterFailedRelease();
            throw CreateUnavailableException("released", failure);
        }
    }

    public async ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var renewedAt = await RenewCoreAsync().ConfigureAwait(false);
        if (renewedAt is null)
        {
            throw new LockLostException(
                Name,
                $"The detached lease on lock '{Name}' is no longer valid. It expired, was released, or was revoked by an administrator. "
                + "Another caller might hold the lock.");
        }

        return table.Adopt(new AttachedKind(kind, this, services), keys, grant.Terms, LeaseId, renewedAt.Value, grant.Token);
    }

    private void SweepAfterFailedRelease()
    {
        if (MinHoldEnd is { } end)
            services.MinHolds.Sweep(kind.Store, keys, LeaseId, end);
        else
            services.Sweep(kind.Store, keys, LeaseId);
    }

    private Task<bool> SendReleaseAsync()
    {
        if (MinHoldEnd is { } end)
            return kind.Store.ReleaseWithMinHoldAsync(keys, LeaseId, end);
        var call = new DetachedCall(keys, LeaseId, terms: default, services.Host.Clock);
        kind.Store.Releases.Send(call);
        return call.Result;
    }

    /// <summary>Renews the lease. Returns the time from which its TTL is measured, or null if Redis no longer has the lease.</summary>
    private async Task<TimeSpan?> RenewCoreAsync()
    {
        if (await SendRenewalAsync().ConfigureAwait(false) is not { } sentAt)
            return null;
        if (services.Host.Clock.Now < LeaseClock.GetDeadline(sentAt, grant.Ttl))
            return sentAt;

        // The reply has taken the entire TTL, for example by waiting for a thread. The lease has probably expired, unless another process is renewing it too.
        return await SendRenewalAsync().ConfigureAwait(false);
    }

    /// <summary>Sends one renewal. Returns the time at which it was sent, or null if Redis no longer has the lease.</summary>
    private async Task<TimeSpan?> SendRenewalAsync()
    {
        var call = new DetachedCall(keys, LeaseId, new BatchedTerms(LeaseClock.ToMilliseconds(grant.Ttl), TokenCount: 0), services.Host.Clock);
        kind.Store.Renewals.Send(call);
        try
        {
            var isRenewed = await call.Result.ConfigureAwait(false);
            Metrics.RecordRenewal(kind.Name, isRenewed ? LockResults.Renewed : LockResults.Refused);
            return isRenewed ? call.Sent : null;
        }
        catch (StoreFailure failure)
        {
            Metrics.RecordRenewal(kind.Name, LockResults.Unavailable);
            throw CreateUnavailableException("renewed", failure);
        }
    }

    private LockUnavailableException CreateUnavailableException(string operation, StoreFailure failure) =>
        new(Name, $"The detached lease on lock '{Name}' could not be {operation}, and it is unknown whether it still exists: {failure.Message}.", failure);
}
