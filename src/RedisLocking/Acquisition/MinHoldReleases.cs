using System.Collections.Concurrent;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Releases leases whose <see cref="LeaseOptions.MinHold"/> might not have elapsed, and tracks the releases that Redis hasn't confirmed.</summary>
internal sealed class MinHoldReleases(Sweeper sweeper)
{
    private readonly ConcurrentDictionary<string, bool> _unconfirmedIds = new(StringComparer.Ordinal);

    /// <summary>Returns whether Redis might still have the ID. If so, other calls must not remove it, because that would free the lock too early.</summary>
    public bool IsUnconfirmed(string leaseId) => _unconfirmedIds.ContainsKey(leaseId);

    /// <summary>Releases a lease, and returns whether it held the lock.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond. The release is retried in the background.</exception>
    public async Task<bool> ReleaseAsync(ILockStore store, LockKeys keys, string leaseId, MinHoldEnd end)
    {
        _unconfirmedIds[leaseId] = true;
        try
        {
            var wasHeld = await store.ReleaseWithMinHoldAsync(keys, leaseId, end).ConfigureAwait(false);
            Forget(leaseId);
            return wasHeld;
        }
        catch (StoreFailure)
        {
            Sweep(store, keys, leaseId, end);
            throw;
        }
    }

    /// <summary>Retries a release that received no reply.</summary>
    public void Sweep(ILockStore store, LockKeys keys, string leaseId, MinHoldEnd end) =>
        sweeper.Sweep(leaseId, () => store.ReleaseWithMinHoldAsync(keys, leaseId, end), onEnd: () => Forget(leaseId));

    private void Forget(string leaseId) => _unconfirmedIds.TryRemove(leaseId, out _);
}
