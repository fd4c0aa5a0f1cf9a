using RedisLocking.Contention;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Administration;

/// <summary>Marks this process's lock entries as lost when an administrator has force-released their lock.</summary>
/// <param name="host">The host of the leases.</param>
/// <param name="storeOf">Returns the store that can check a lock entry.</param>
internal sealed class ForcedHolds(LeaseHost host, Func<Hold, LockStore> storeOf)
{
    public void OnForced(ForcedMessage forced)
    {
        if (forced.Database is null)
            _ = LookAsync(forced);
        else
            host.Forced(forced.LockKey, forced.Token);
    }

    /// <summary>
    /// Checks the lock in Redis first, because the message might refer to a lock with the same name in another logical database. The check is
    /// read-only, because a renewal would modify the key and abort a transaction that watches it.
    /// </summary>
    private async Task LookAsync(ForcedMessage forced)
    {
        var holds = host.HoldsOfLock(forced.LockKey)
            .Where(hold => hold.Lease is { } lease && lease.FencingToken < forced.Token)
            .ToList();
        if (holds is not [var one, ..])
            return;
        try
        {
            // A forced release revokes all leases on a lock, so checking one of them is enough.
            if (await storeOf(one).CheckAsync(one.Keys, one.Id).ConfigureAwait(false) >= 0)
                return;
            foreach (var hold in holds)
                hold.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The next renewal detects the loss, if there is one.
        }
    }
}
