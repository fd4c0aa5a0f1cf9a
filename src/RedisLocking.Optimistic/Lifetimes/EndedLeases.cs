using RedisLocking.Leases;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.Lifetimes;

/// <summary>
/// Removes the entries of a lease as soon as the lease ends in this process, so that watches see it at once. Without this, the
/// next call to the store would remove them.
/// </summary>
/// <param name="removeAsync">Makes a call to the store, in the hash slot of a key.</param>
internal sealed class EndedLeases(Func<StoreKey, Task> removeAsync)
{
    private int _reasons;

    public void Follow(IEnumerable<RedisLease> leases)
    {
        foreach (var lease in leases)
            lease.Hold.Host.Ends.Follow(lease, OnEnded);
    }

    private void OnEnded(RedisLease lease, bool lost) => _ = RemoveAsync(lease, lost);

    private async Task RemoveAsync(RedisLease lease, bool lost)
    {
        // A lease can end on the thread that renews all leases. A call to the store reaches the application's metrics and its client.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // Redis must have released the lock before. A lost lease is not released here, because its holder may still run.
            // So might the holder of a lease whose session is closing, so this call must not count as the holder's own release.
            if (!lost)
                await lease.RevokeAsync().ConfigureAwait(false);

            // Leases that end at the same time share a call.
            if (Interlocked.Increment(ref _reasons) > 1)
                return;
            int seen;
            do
            {
                seen = Volatile.Read(ref _reasons);
                await removeAsync(StoreKeys.Lock(lease.Name, lease.LockKey)).ConfigureAwait(false);
            }
            while (Interlocked.Add(ref _reasons, -seen) > 0);
        }
        catch (Exception error) when (error is LockUnavailableException or StoreUnavailableException or ObjectDisposedException)
        {
            // The next call to the store removes the entries.
            Volatile.Write(ref _reasons, 0);
        }
    }
}
