using System.Globalization;
using RedisLocking.Leases;
using StackExchange.Redis;

namespace RedisLocking;

/// <summary>Operations that only leases in Redis have.</summary>
public static class RedisLeaseExtensions
{
    /// <summary>
    /// Makes a Redis transaction depend on the lease: it is executed only if the lease still has the lock at that moment. Otherwise
    /// <c>ExecuteAsync</c> returns false, and nothing is changed. This costs one round trip, which also renews the lease.
    /// </summary>
    /// <param name="lease">A lease of <see cref="RedisLockProvider"/>. If it is for several locks, the transaction depends on all of them.</param>
    /// <param name="transaction">
    /// A transaction on the logical database of the lock, without its own key prefix (<c>WithKeyPrefix</c>). In a Cluster, its keys must be in the slot
    /// of the lock: use the name of the lock as their hash tag.
    /// </param>
    /// <remarks>
    /// If <c>ExecuteAsync</c> returns false, guard a new transaction. That call throws if the lease is lost. If it does not throw, a renewal or a
    /// late packet interfered, and you can execute the new transaction. The next renewal comes a third of the TTL after this call, so guard right
    /// before you execute. A guarded lease does not pass to the next waiter inside the process without a call to Redis.
    /// </remarks>
    /// <exception cref="LockLostException">The lease was lost or released.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer within the operation deadline.</exception>
    /// <exception cref="ArgumentException">The lease is that of a reader or a semaphore, or not in Redis, or the transaction uses another logical database.</exception>
    public static Task GuardAsync(this ILockLease lease, ITransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(transaction);
        RedisLease[] leases = [.. LeasesInRedis(lease)];
        if (transaction is IDatabase { Database: var database } && Array.Find(leases, one => one.Database != database) is { } elsewhere)
            throw new ArgumentException(string.Create(CultureInfo.InvariantCulture, $"The lock '{elsewhere.Name}' is in the logical database {elsewhere.Database} of its server, and the transaction is in {database}. Create it with GetDatabase({elsewhere.Database})."), nameof(transaction));
        return GuardCoreAsync(leases, transaction);
    }

    private static async Task GuardCoreAsync(RedisLease[] leases, ITransaction transaction)
    {
        foreach (var lease in leases)
        {
            await lease.PinAsync().ConfigureAwait(false);
            transaction.AddCondition(lease.PinnedBy!);
        }

        // Continuations must not run on the client's thread, because they would delay the answers to other calls.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private static IEnumerable<RedisLease> LeasesInRedis(ILockLease lease) => lease switch
    {
        RedisLease { PinnedBy: not null } ours => [ours],
        RedisLease ours => throw new ArgumentException($"No transaction can depend on the lease of lock '{ours.Name}', because it is a {ours.Kind}, which several callers can hold at once. A transaction of this client can depend on a mutex, a leader or a writer.", nameof(lease)),
        { Parts.Count: > 0 } => lease.Parts.SelectMany(LeasesInRedis),
        _ => throw new ArgumentException($"The lease of lock '{lease.Name}' is not in Redis ({lease.GetType().Name}), so no transaction there can depend on it.", nameof(lease)),
    };
}
