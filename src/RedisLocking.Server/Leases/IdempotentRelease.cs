using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Leases;

/// <summary>
/// Releases leases idempotently. If a response is lost and a proxy retries the request, the lease has already been released. The retry must still succeed
/// if the first request found the lease held, so that fact is recorded under the <c>Idempotency-Key</c> before the release.
/// </summary>
/// <remarks>That fact is stored as a <em>mark</em>, which is a small entry without content.</remarks>
internal sealed class IdempotentRelease(IIdempotencyRecords records, Cleanups cleanups, LockEvents events, TimeProvider time)
{
    /// <summary>Releases the lease, even if the client disconnects.</summary>
    /// <returns><see langword="true"/> if the lease was held when this request, or the first one with the same key, arrived.</returns>
    /// <exception cref="LockUnavailableException">The store is unavailable. The release is retried in the background.</exception>
    public async Task<bool> ReleaseAsync(HttpContext context, LeaseHandle handle, IDetachedLease lease)
    {
        var key = IdempotencyKey.FromRequest(context, lease.LeaseId);
        var record = key is null ? null : new RequestRecord(records, key, lease.Name, startValue: []);
        try
        {
            var wasHeld = await ReleaseIfHeldAsync(lease, record);
            if (wasHeld || record is null)
                return wasHeld;

            // The lease isn't held. If the key has a mark, a previous request with that key found the lease held and released it.
            var unavailableMessage = $"The lease of lock '{lease.Name}' is no longer valid, and it's unknown whether a previous request released it.";
            return await record.IsMarkedAsync(unavailableMessage, context.RequestAborted);
        }
        catch (LockUnavailableException)
        {
            cleanups.RetryForLease(handle, $"The release of lock '{lease.Name}'", lease.Ttl, async () =>
            {
                var isReleased = await ReleaseIfHeldAsync(lease, record);
                if (isReleased)
                    events.ReportReleased(lease, time.GetUtcNow());
            });
            throw;
        }
    }

    private static async Task<bool> ReleaseIfHeldAsync(IDetachedLease lease, RequestRecord? record)
    {
        if (record is null)
            return await lease.ReleaseAsync(CancellationToken.None);

        var remaining = await lease.CheckAsync(CancellationToken.None);
        if (remaining is null)
            return false;

        // Write the mark before the release. Ignore an unavailable store here, because the release is more important than the mark.
        await record.TryMarkAsync(CancellationToken.None);

        // The lease was held when the request arrived, so the request succeeds even if the lease has expired since the check.
        await lease.ReleaseAsync(CancellationToken.None);
        return true;
    }
}
