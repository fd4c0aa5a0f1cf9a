using RedisLocking.Leases;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.Lifetimes;

/// <summary>
/// Removes the entries that are bound to a lease as soon as the lease becomes invalid in this process, so that watches see the deletions
/// immediately. Otherwise, they would be removed by the next call to the store.
/// </summary>
/// <param name="removeAsync">A delegate that calls the store to remove the expired entries in the hash slot of a key.</param>
internal sealed class LeaseEntryRemover(Func<StoreKey, Task> removeAsync)
{
    // The number of invalid leases whose entries are waiting to be removed. The task that increments it from 0 calls removeAsync for all of them.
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
        // Switch to the thread pool. This method can be called on the lease renewal thread, and a store call can run application code, such as
        // metrics listeners or an application-managed Redis client.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // The entries can be removed only after the lease is gone from Redis. A lost lease is left unchanged, because its holder might still
            // be running. Any other lease is revoked instead of being released on its holder's behalf, because the holder might also still be
            // running if the lease became invalid when its session was closed.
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
