using RedisLocking.Server.Idempotency;

namespace RedisLocking.Server.Leases;

/// <summary>
/// Releases leases. If the answer was lost and a proxy sends the request again, the lease has already ended. This is a success if the
/// first request found it held. The service therefore records this before the release, under the <c>Idempotency-Key</c>.
/// </summary>
internal sealed class RepeatableRelease(IIdempotencyRecords records)
{
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    /// <summary>Releases the lease.</summary>
    /// <returns>Whether the lease was held at this request or at the first one with the same key.</returns>
    public async Task<bool> ReleaseAsync(HttpContext context, IDetachedLease lease)
    {
        if (IdempotencyKey.Of(context, lease.LeaseId) is not { } key)
            return await lease.ReleaseAsync(context.RequestAborted);
        var record = new RequestRecord(records, key, lease.Name, begun: []);
        if (await lease.CheckAsync(context.RequestAborted) is null)
            return await record.ExistsAsync($"The lease of lock '{lease.Name}' has ended, and it is unknown whether an earlier request released it.", context.RequestAborted);

        // The release is more important than the record.
        await record.TryBeginAsync(Remembered, context.RequestAborted);
        await lease.ReleaseAsync(context.RequestAborted);
        return true;
    }
}
