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
        {
            var position = start + (2 * index);
            var leaseId = (string)parts[position]!;
            var expiresAt = ParseMilliseconds(parts[position + 1]);
            holders[index] = ParseHolder(leaseId, expiresAt, now);
        }

        return holders;
    }

    /// <summary>Parses the waiters from the IDs in the queue.</summary>
    public static IReadOnlyList<QueuedWaiter> ReadWaiters(RedisResult[] ids) => [.. ids.Select(id => ParseWaiter((string)id!))];

    private static LockHolder ParseHolder(string leaseId, long expiresAt, long now)
    {
        var parsed = LeaseIdText.Parse(leaseId);

        // An expiration time of 0 means that the lease never expires.
        TimeSpan? expiresIn = expiresAt == 0 ? null : TimeSpan.FromMilliseconds(Math.Max(expiresAt - now, 0));
        return new LockHolder(
            leaseId, parsed.Owner, parsed.Machine, parsed.ProcessId, parsed.IsDetached, KindSuffix.GetMode(leaseId), parsed.Since, expiresIn);
    }

    private static QueuedWaiter ParseWaiter(string id)
    {
        var parsed = LeaseIdText.Parse(id);
        return new QueuedWaiter(parsed.Owner, parsed.Machine, parsed.ProcessId, KindSuffix.GetMode(id), parsed.Since);
    }

    // Redis 5 formats scores above about 2^53 with an exponent. These scores are integers far below that.
    private static long ParseMilliseconds(RedisResult score) => (long)double.Parse((string)score!, CultureInfo.InvariantCulture);
}
