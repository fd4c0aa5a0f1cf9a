using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Leases;

/// <summary>
/// Releases leases. If the answer was lost and a proxy sends the request again, the lease has already ended. This is a success if the
/// first request found it held. The service therefore marks this before the release, under the <c>Idempotency-Key</c>.
/// </summary>
internal sealed class RepeatableRelease(IIdempotencyRecords records, Cleanups cleanups, LockEvents events, TimeProvider time)
{
    /// <summary>Releases the lease, even if the client disconnects. If the store is unavailable, the release is retried in the background.</summary>
    /// <returns>Whether the lease was held at this request or at the first one with the same key.</returns>
    public async Task<bool> ReleaseAsync(HttpContext context, LeaseHandle handle, IDetachedLease lease)
    {
        var record = IdempotencyKey.Of(context, lease.LeaseId) is { } key ? new RequestRecord(records, key, lease.Name, begun: []) : null;
        try
        {
            var unknown = $"The lease of lock '{lease.Name}' has ended, and it is unknown whether an earlier request released it.";
            return await ReleaseIfHeldAsync(lease, record)
                || (record is not null
                    && (await record.IsMarkedAsync(unknown, context.RequestAborted) || await record.ExistsAsync(unknown, context.RequestAborted)));
        }
        catch (LockUnavailableException)
        {
            cleanups.RetryForLease(handle, $"The release of lock '{lease.Name}'", lease.Ttl, async () =>
            {
                if (await ReleaseIfHeldAsync(lease, record))
                    events.ReportReleased(lease, time.GetUtcNow());
            });
            throw;
        }
    }

    private static async Task<bool> ReleaseIfHeldAsync(IDetachedLease lease, RequestRecord? record)
    {
        if (record is null)
            return await lease.ReleaseAsync(CancellationToken.None);
        if (await lease.CheckAsync(CancellationToken.None) is null)
            return false;

        // The release is more important than the mark. The record is for replicas that know no marks.
        await Task.WhenAll(record.TryMarkAsync(CancellationToken.None), record.TryBeginAsync(RecordTimes.Overlap, CancellationToken.None));
        await lease.ReleaseAsync(CancellationToken.None);
        return true;
    }
}
