using RedisLocking.Contention;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Administration;

/// <summary>Ends the holds of this process on a lock that an administrator took away.</summary>
/// <param name="host">The host of the holds.</param>
/// <param name="storeOf">Finds the store that can check a hold.</param>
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
    /// The lock may be one with the same name in another logical database, so this asks Redis first. The check does not
    /// write. A renewal would touch the key, and a transaction that watches it would fail.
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
            // A forced release ends all leases of a lock, so checking one of them is enough.
            if (await storeOf(one).CheckAsync(one.Keys, one.Id).ConfigureAwait(false) >= 0)
                return;
            foreach (var hold in holds)
                hold.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The next renewal will find out.
        }
    }
}
