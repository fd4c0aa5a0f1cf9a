using RedisLocking.Acquisition;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Administration;

/// <summary>
/// Handles the pub/sub message that is published when an administrator force-releases a lock. If this process held that lock, the handler marks
/// its local records of the lock (<see cref="LockEntry"/>) as lost.
/// </summary>
/// <param name="host">The object that tracks the locks that this process holds.</param>
/// <param name="getStore">Returns the store that can check whether Redis still has the lease of an entry.</param>
internal sealed class ForcedReleaseHandler(LeaseHost host, Func<LockEntry, LockStore> getStore)
{
    public void OnForcedRelease(ForcedReleaseMessage message)
    {
        if (message.Database is null)
            _ = RenewIfRevokedAsync(message);
        else
            host.OnForcedRelease(message.LockKey, message.Token);
    }

    /// <summary>
    /// Handles a message that doesn't specify its logical database, and so might refer to a lock with the same name in another database. If a
    /// read-only check confirms that the lease is gone, this method triggers renewals, which fail and mark the entries as lost. The check comes
    /// first, because a successful renewal would modify the key and abort any transaction that watches it.
    /// </summary>
    private async Task RenewIfRevokedAsync(ForcedReleaseMessage message)
    {
        var entries = host.FindEntries(message.LockKey)
            .Where(entry => entry.Lease is { } lease && lease.FencingToken < message.Token)
            .ToList();
        if (entries is not [var first, ..])
            return;
        try
        {
            // A forced release revokes all leases on a lock, so checking one of them is enough.
            var remainingMilliseconds = await getStore(first).CheckAsync(first.Keys, first.Id).ConfigureAwait(false);
            var isStillHeld = remainingMilliseconds >= 0;
            if (isStillHeld)
                return;

            // Redis rejects the renewals, which marks the entries as lost.
            foreach (var entry in entries)
                entry.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The next renewal detects the loss, if there is one.
        }
    }
}
