using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Server.Events;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Releases leases whose handle no client has received, or whose request the client has withdrawn. MinHold is ignored, because no work was done under the
/// lease.
/// </summary>
internal sealed class UnusedLeaseReleaser(ILockProvider locks, Cleanups cleanups, LockEvents events, TimeProvider time)
{
    /// <summary>Releases the lease, and retries in the background if the store is unavailable.</summary>
    public Task ReleaseAsync(LeaseHandle handle) =>
        cleanups.RunForLeaseAsync(handle, Describe(handle), locks.Attach(handle).Ttl, () => ReleaseCoreAsync(handle));

    /// <summary>Releases the lease like <see cref="ReleaseAsync"/>, but also throws if the store is unavailable.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public async Task ReleaseOrThrowAsync(LeaseHandle handle)
    {
        try
        {
            await ReleaseCoreAsync(handle);
        }
        catch (LockUnavailableException)
        {
            cleanups.RetryForLease(handle, Describe(handle), locks.Attach(handle).Ttl, () => ReleaseCoreAsync(handle));
            throw;
        }
    }

    private string Describe(LeaseHandle handle) => $"The release of an unused lease of lock '{locks.Attach(handle).Name}'";

    private async Task ReleaseCoreAsync(LeaseHandle handle)
    {
        var lease = locks.Attach(handle);
        try
        {
            var hasMinHold = LeaseHandleFormat.Read(handle) is not [{ MinHold: null }];
            if (hasMinHold)
            {
                // Releasing through the handle would apply MinHold. Only a lease that this process holds can be released without it.
                var heldLease = await lease.HoldAsync();
                await LockLease.ReleaseUnusedAsync(heldLease);
            }
            else
            {
                var wasHeld = await lease.ReleaseAsync();
                if (!wasHeld)
                    return;
            }

            events.ReportReleased(lease, time.GetUtcNow());
        }
        catch (LockLostException)
        {
            // The lease is already released or lost.
        }
    }
}
