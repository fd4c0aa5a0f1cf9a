using RedisLocking.Server.Idempotency;

namespace RedisLocking.Server.Leases;

/// <summary>
/// Releases leases. If the answer was lost and a proxy sends the request again, the lease has already ended. This is a success if the
/// first request found it held. The service therefore marks this before the release, under the <c>Idempotency-Key</c>.
/// </summary>
internal sealed class RepeatableRelease(IIdempotencyRecords records)
{
    /// <summary>Releases the lease.</summary>
    /// <returns>Whether the lease was held at this request or at the first one with the same key.</returns>
    public async Task<bool> ReleaseAsync(HttpContext context, IDetachedLease lease)
    {
        if (IdempotencyKey.Of(context, lease.LeaseId) is not { } key)
            return await lease.ReleaseAsync(context.RequestAborted);
        var record = new RequestRecord(records, key, lease.Name, begun: []);
        if (await lease.CheckAsync(context.RequestAborted) is null)
        {
            var unknown = $"The lease of lock '{lease.Name}' has ended, and it is unknown whether an earlier request released it.";
            return await record.IsMarkedAsync(unknown, context.RequestAborted) || await record.ExistsAsync(unknown, context.RequestAborted);
        }

        // The release is more important than the mark. The record is for replicas that know no marks.
        await Task.WhenAll(record.TryMarkAsync(context.RequestAborted), record.TryBeginAsync(RecordTimes.Overlap, context.RequestAborted));
        await lease.ReleaseAsync(context.RequestAborted);
        return true;
    }
}
