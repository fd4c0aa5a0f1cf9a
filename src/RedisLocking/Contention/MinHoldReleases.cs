using System.Collections.Concurrent;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Releases leases whose <see cref="LeaseOptions.MinHold"/> may not have passed, and knows those that Redis has not confirmed.</summary>
internal sealed class MinHoldReleases(Sweeper sweeper)
{
    private readonly ConcurrentDictionary<string, bool> _unconfirmed = new(StringComparer.Ordinal);

    /// <summary>Whether Redis may still have this id. No other call may remove it then, because that would free the lock too soon.</summary>
    public bool IsUnconfirmed(string leaseId) => _unconfirmed.ContainsKey(leaseId);

    /// <summary>Returns whether the lease held the lock.</summary>
    /// <exception cref="StoreFailure">Redis did not answer. The release is repeated in the background.</exception>
    public async Task<bool> ReleaseAsync(ILockStore store, LockKeys keys, string leaseId, MinHoldEnd end)
    {
        _unconfirmed[leaseId] = true;
        try
        {
            var wasHeld = await store.LeaveAtAsync(keys, leaseId, end).ConfigureAwait(false);
            Forget(leaseId);
            return wasHeld;
        }
        catch (StoreFailure)
        {
            Sweep(store, keys, leaseId, end);
            throw;
        }
    }

    /// <summary>Repeats a release that was not answered.</summary>
    public void Sweep(ILockStore store, LockKeys keys, string leaseId, MinHoldEnd end) =>
        sweeper.Sweep(leaseId, () => store.LeaveAtAsync(keys, leaseId, end), onEnd: () => Forget(leaseId));

    private void Forget(string leaseId) => _unconfirmed.TryRemove(leaseId, out _);
}
