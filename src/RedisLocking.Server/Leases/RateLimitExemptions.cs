using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Leases;

/// <summary>Exempts the requests of lock holders from the rate limit, so that other requests with the same API key can't cause the loss of a lease.</summary>
/// <remarks>
/// Only the store can determine whether a well-formed handle is valid. A lease that this instance doesn't know, for example after a restart, is therefore
/// presumed to be held. If the response doesn't confirm that, the request counts as a <em>miss</em>. Misses are limited, because handles can be forged.
/// </remarks>
internal sealed class RateLimitExemptions(ILockProvider locks, TimeProvider time) : ILockObserver
{
    /// <summary>The number of misses after which an API key's unknown leases aren't exempt for the rest of the second.</summary>
    public const int MaxMissesPerSecond = 100;

    /// <summary>The metadata of the endpoints that a holder can always call. Their routes must have a <c>lease</c> parameter.</summary>
    public static readonly object ForHolders = new HolderMetadata();

    private readonly Lock _gate = new();
    private readonly RecentLeaseCache<LeaseState> _states = new();
    private readonly Dictionary<string, int> _missesByKeyName = new(StringComparer.Ordinal);
    private long _missesResetAt = time.GetTimestamp();

    private enum LeaseState
    {
        Held,
        Gone,
    }

    public void Observe(LockEvent lockEvent)
    {
        if (lockEvent is not { Type: LockEventType.Granted or LockEventType.HandedOff, LeaseId: { } leaseId } || !LeaseKind.IsDetached(leaseId))
            return;
        lock (_gate)
            _states.Set(leaseId, LeaseState.Held);
    }

    /// <summary>Returns whether the request is exempt. If it has a lease handle, its response will update the known state of the lease.</summary>
    public bool TryExempt(HttpContext context)
    {
        if (FindAuthorizedLease(context) is not { LeaseId: var leaseId })
            return false;

        var keyName = context.User.Identity!.Name!;
        context.Response.OnStarting(() =>
        {
            RecordResponse(context, keyName, leaseId);
            return Task.CompletedTask;
        });
        return IsPresumedHeld(keyName, leaseId);
    }

    private IDetachedLease? FindAuthorizedLease(HttpContext context)
    {
        var isHolderEndpoint = context.GetEndpoint()?.Metadata.GetMetadata<HolderMetadata>() is not null;
        if (!isHolderEndpoint || !context.User.HasClaim(CallerClaims.Scope, Scopes.Lock))
            return null;

        var lease = LeaseEndpoints.TryAttach(locks, (string)context.Request.RouteValues["lease"]!);
        return lease is not null && context.User.CanAccess(lease.Name.Value) ? lease : null;
    }

    private bool IsPresumedHeld(string keyName, string leaseId)
    {
        lock (_gate)
        {
            if (_states.Find(leaseId) is { } state)
                return state == LeaseState.Held;

            if (time.GetElapsedTime(_missesResetAt) >= TimeSpan.FromSeconds(1))
            {
                _missesByKeyName.Clear();
                _missesResetAt = time.GetTimestamp();
            }

            return _missesByKeyName.GetValueOrDefault(keyName) < MaxMissesPerSecond;
        }
    }

    private void RecordResponse(HttpContext context, string keyName, string leaseId)
    {
        // These responses don't indicate whether the lease is held.
        var status = context.Response.StatusCode;
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
            return;

        var isRenewed = HttpMethods.IsPut(context.Request.Method) && status == StatusCodes.Status200OK;
        var isReleased = HttpMethods.IsDelete(context.Request.Method) && status == StatusCodes.Status204NoContent;
        lock (_gate)
        {
            var isMiss = !isRenewed && !isReleased && _states.Find(leaseId) is null;
            if (isMiss)
                _missesByKeyName[keyName] = _missesByKeyName.GetValueOrDefault(keyName) + 1;

            if (isRenewed)
                _states.Set(leaseId, LeaseState.Held);
            else if (isReleased || status == StatusCodes.Status410Gone)
                _states.Set(leaseId, LeaseState.Gone);
        }
    }

    private sealed class HolderMetadata;
}
