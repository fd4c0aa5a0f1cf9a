using System.Globalization;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>
/// Parses the holders of a lock from a script reply, which contains their IDs and the expiration times of their leases on the Redis clock.
/// </summary>
internal static class HolderReply
{
    /// <summary>Parses the holders.</summary>
    /// <param name="parts">The reply.</param>
    /// <param name="start">The index of the first ID. Each ID is followed by the expiration time of its lease.</param>
    /// <param name="now">The current time on the Redis clock, in milliseconds.</param>
    public static IReadOnlyList<LockHolder> Read(RedisResult[] parts, int start, long now)
    {
        var holders = new LockHolder[(parts.Length - start) / 2];
        for (var index = 0; index < holders.Length; index++)
            holders[index] = Holder((string)parts[start + (2 * index)]!, Milliseconds(parts[start + (2 * index) + 1]), now);
        return holders;
    }

    /// <summary>Parses the waiters from the IDs in the queue.</summary>
    public static IReadOnlyList<QueuedWaiter> ReadWaiters(RedisResult[] ids) => [.. ids.Select(id => Waiter((string)id!))];

    private static LockHolder Holder(string leaseId, long ends, long now)
    {
        var said = LeaseIdText.Read(leaseId);
        return new LockHolder(
            leaseId, said.Owner, said.Machine, said.ProcessId, said.IsDetached, KindSuffix.ModeOf(leaseId), said.Since,
            ends == 0 ? null : TimeSpan.FromMilliseconds(Math.Max(ends - now, 0)));
    }

    private static QueuedWaiter Waiter(string id)
    {
        var said = LeaseIdText.Read(id);
        return new QueuedWaiter(said.Owner, said.Machine, said.ProcessId, KindSuffix.ModeOf(id), said.Since);
    }

    // Redis 5 formats scores above about 2^53 with an exponent. These scores are integers far below that.
    private static long Milliseconds(RedisResult end) => (long)double.Parse((string)end!, CultureInfo.InvariantCulture);
}
