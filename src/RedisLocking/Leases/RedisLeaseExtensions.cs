using System.Globalization;
using RedisLocking.Leases;
using StackExchange.Redis;

namespace RedisLocking;

/// <summary>Provides extension methods for leases that are stored in Redis.</summary>
public static class RedisLeaseExtensions
{
    /// <summary>
    /// Makes a Redis transaction conditional on the lease, so that it's executed only if the lease still holds the lock. Otherwise,
    /// <c>ExecuteAsync</c> returns false and nothing is changed. This method takes one round trip per lock, which also renews its lease.
    /// </summary>
    /// <param name="lease">A lease from a <see cref="RedisLockProvider"/>. If it covers multiple locks, the transaction depends on all of them.</param>
    /// <param name="transaction">
    /// A transaction on the lock's logical database, created without a key prefix (<c>WithKeyPrefix</c>). In Redis Cluster, its keys must be in the
    /// lock's hash slot, so use the lock name as their hash tag.
    /// </param>
    /// <remarks>
    /// If <c>ExecuteAsync</c> returns false, create a new transaction and call this method again. It throws if the lease is lost. If it doesn't
    /// throw, a renewal or a delayed packet aborted the first transaction, and you can execute the new one. The next renewal is due a third of the
    /// TTL after this call, so call this method immediately before you execute the transaction. A guarded lease is always released through Redis,
    /// even if the next waiter is in the same process.
    /// </remarks>
    /// <exception cref="LockLostException">The lease was lost or released.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond within the operation deadline.</exception>
    /// <exception cref="ArgumentException">
    /// The lease is a read lock or a semaphore permit, the lease is from a quorum or isn't stored in Redis, or the transaction uses a different
    /// logical database.
    /// </exception>
    public static Task GuardAsync(this ILockLease lease, ITransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(transaction);
        RedisLease[] leases = [.. GetGuardableLeasesOrThrow(lease)];
        ThrowIfDifferentDatabase(leases, transaction);
        return GuardCoreAsync(leases, transaction);
    }

    private static void ThrowIfDifferentDatabase(RedisLease[] leases, ITransaction transaction)
    {
        if (transaction is not IDatabase { Database: var database })
            return;

        var mismatch = Array.Find(leases, lease => lease.Database != database);
        if (mismatch is null)
            return;

        var message = string.Create(
            CultureInfo.InvariantCulture,
            $"The lock '{mismatch.Name}' is in the logical database {mismatch.Database} of its server, and the transaction is in {database}. "
            + $"Create the transaction on GetDatabase({mismatch.Database}).");
        throw new ArgumentException(message, nameof(transaction));
    }

    private static async Task GuardCoreAsync(RedisLease[] leases, ITransaction transaction)
    {
        foreach (var lease in leases)
        {
            await lease.PinAsync().ConfigureAwait(false);
            transaction.AddCondition(lease.PinCondition!);
        }

        // Don't run the caller's continuation on the client's thread, where it would delay the replies to other calls.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Returns the lease of each lock that <paramref name="lease"/> covers, and throws if one of them can't guard a transaction.</summary>
    private static IEnumerable<RedisLease> GetGuardableLeasesOrThrow(ILockLease lease) => lease switch
    {
        RedisLease { PinCondition: not null } redisLease => [redisLease],
        RedisLease redisLease => throw new ArgumentException(
            $"No transaction can depend on the lease on lock '{redisLease.Name}' (lock type: {redisLease.Kind}), "
            + "because multiple callers can hold the lock concurrently or because it is stored on a quorum. "
            + "Use a mutex, an election, or a write lock from a provider without a quorum.",
            nameof(lease)),
        { Parts.Count: > 0 } => lease.Parts.SelectMany(GetGuardableLeasesOrThrow),
        _ => throw new ArgumentException(
            $"The lease of lock '{lease.Name}' is not in Redis ({lease.GetType().Name}), so a Redis transaction cannot depend on it.", nameof(lease)),
    };
}
