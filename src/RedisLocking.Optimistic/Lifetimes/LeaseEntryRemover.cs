using RedisLocking.Leases;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.Lifetimes;

/// <summary>
/// Removes the entries that are bound to a lease as soon as the lease becomes invalid in this process, so that watches see the deletions
/// immediately. Otherwise, they would be removed by the next call to the store.
/// </summary>
/// <param name="removeAsync">A delegate that makes a call to the store in the hash slot of a key.</param>
internal sealed class LeaseEntryRemover(Func<StoreKey, Task> removeAsync)
{
    // The number of invalid leases that are waiting for a call. The lease that increments it from 0 makes the calls for all of them.
    private int _pendingCount;

    /// <summary>Registers a callback that removes the entries of each lease when the lease becomes invalid.</summary>
    public void Track(IEnumerable<RedisLease> leases)
    {
        foreach (var lease in leases)
            lease.Entry.Host.EndCallbacks.Register(lease, OnEnded);
    }

    private void OnEnded(RedisLease lease, bool lost) => _ = RemoveAsync(lease, lost);

    private async Task RemoveAsync(RedisLease lease, bool lost)
    {
        // Yield, because this can be called on the renewal thread, and a store call runs application code such as metrics listeners and its
        // Redis client.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // Redis must release the lock before the entries can be removed. A lost lease isn't released here, because its holder might
            // still be running. The holder of a lease whose session is closing might also still be running, so the lease is revoked
            // instead of being released on the holder's behalf.
            if (!lost)
                await lease.RevokeAsync().ConfigureAwait(false);

            // Leases that become invalid concurrently share one call. In a Cluster, it covers only the hash slot of the first lease, so
            // entries in other slots remain until the next call in their slot.
            var pending = Interlocked.Increment(ref _pendingCount);
            if (pending > 1)
                return;

            do
            {
                var handledCount = Volatile.Read(ref _pendingCount);
                await removeAsync(StoreKeys.GetLockKey(lease.Name, lease.LockKey)).ConfigureAwait(false);
                pending = Interlocked.Add(ref _pendingCount, -handledCount);
            }
            while (pending > 0);
        }
        catch (Exception error) when (error is LockUnavailableException or StoreUnavailableException or ObjectDisposedException)
        {
            // The next call to the store removes the entries.
            Volatile.Write(ref _pendingCount, 0);
        }
    }
}
