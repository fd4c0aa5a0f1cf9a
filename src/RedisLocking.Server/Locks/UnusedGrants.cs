using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Server.Locks;

/// <summary>Undoes grants whose handle no client has got.</summary>
internal static class UnusedGrants
{
    /// <summary>Frees the lock at once. A release would keep it for its MinHold, although no work was done.</summary>
    /// <returns>Whether the lease still held the lock.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    public static async Task<bool> GiveBackAsync(this ILockProvider locks, LeaseHandle handle)
    {
        var lease = locks.Attach(handle);
        if (HandleText.Read(handle) is [{ MinHold: null }])
            return await lease.ReleaseAsync();
        try
        {
            await LockLease.GiveBackAsync(await lease.HoldAsync());
            return true;
        }
        catch (LockLostException)
        {
            return false;
        }
    }
}
