using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Server.Events;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>Undoes grants whose handle no client has got. The lock is free at once, because no work was done that its MinHold could protect.</summary>
internal sealed class UnusedGrants(ILockProvider locks, Cleanups cleanups, LockEvents events, TimeProvider time)
{
    /// <summary>Frees the lock, now or when the store answers again.</summary>
    public Task GiveBackAsync(LeaseHandle handle) => cleanups.RunForLeaseAsync(handle, Describe(handle), locks.Attach(handle).Ttl, () => FreeAsync(handle));

    /// <summary>Same, for a client that must know whether the lock is free.</summary>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    public async Task GiveBackOrThrowAsync(LeaseHandle handle)
    {
        try
        {
            await FreeAsync(handle);
        }
        catch (LockUnavailableException)
        {
            cleanups.RetryForLease(handle, Describe(handle), locks.Attach(handle).Ttl, () => FreeAsync(handle));
            throw;
        }
    }

    private string Describe(LeaseHandle handle) => $"The release of an unused grant of lock '{locks.Attach(handle).Name}'";

    private async Task FreeAsync(LeaseHandle handle)
    {
        var lease = locks.Attach(handle);
        try
        {
            if (HandleText.Read(handle) is not [{ MinHold: null }])
                await LockLease.GiveBackAsync(await lease.HoldAsync());
            else if (!await lease.ReleaseAsync())
                return;
            events.ReportReleased(lease, time.GetUtcNow());
        }
        catch (LockLostException)
        {
            // The lease has ended already.
        }
    }
}
