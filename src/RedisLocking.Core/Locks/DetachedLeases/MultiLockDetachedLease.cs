using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>Represents the detached leases of multiple locks under one handle.</summary>
internal sealed class MultiLockDetachedLease(IReadOnlyList<IDetachedLease> parts) : IDetachedLease
{
    public LockName Name => parts[0].Name;

    public string LeaseId => parts[0].LeaseId;

    public string? Owner => parts[0].Owner;

    public TimeSpan Ttl { get; } = parts.Min(part => part.Ttl);

    public FencingToken FencingToken => parts[0].FencingToken;

    public IReadOnlyList<IDetachedLease> Parts => parts;

    public async ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default)
    {
        var remainingTimes = await RunOnAllPartsAsync(part => part.CheckAsync(cancellationToken)).ConfigureAwait(false);
        return remainingTimes.Contains(null) ? null : remainingTimes.Min();
    }

    public async ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default)
    {
        var results = await RunOnAllPartsAsync(part => part.RenewAsync(cancellationToken)).ConfigureAwait(false);
        return results.All(wasRenewed => wasRenewed);
    }

    public async ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default)
    {
        var results = await RunOnAllPartsAsync(part => part.ReleaseAsync(cancellationToken)).ConfigureAwait(false);
        return results.All(wasHeld => wasHeld);
    }

    public async ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default)
    {
        var held = new List<ILockLease>(parts.Count);
        try
        {
            foreach (var part in parts)
            {
                var attached = await part.HoldAsync(cancellationToken).ConfigureAwait(false);
                held.Add(attached);
            }

            return new MultiLockLease([.. held]);
        }
        catch
        {
            // Detach the leases that this call already holds, so that they belong only to the handle again.
            foreach (var lease in held)
                await ReturnToHandleAsync(lease).ConfigureAwait(false);
            throw;
        }
    }

    private async Task<T[]> RunOnAllPartsAsync<T>(Func<IDetachedLease, ValueTask<T>> operation) =>
        await Task.WhenAll(parts.Select(part => operation(part).AsTask())).ConfigureAwait(false);

    private static async ValueTask ReturnToHandleAsync(ILockLease lease)
    {
        try
        {
            await lease.DetachAsync().ConfigureAwait(false);
        }
        catch (LockException)
        {
            // The lease is no longer valid, or it expires after its TTL.
        }
    }
}
