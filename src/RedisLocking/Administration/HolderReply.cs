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
    /// <summary>Parses the holders at the end of a reply of the form <c>[…, id, expiresAt, id, expiresAt]</c>.</summary>
    /// <param name="reply">The elements of the reply.</param>
    /// <param name="start">The index of the first ID. Each ID is followed by the expiration time of its lease.</param>
    /// <param name="now">The current time on the Redis clock, in milliseconds.</param>
    public static IReadOnlyList<LockHolder> Read(RedisResult[] reply, int start, long now)
    {
        const int ElementsPerHolder = 2;
        var holders = new LockHolder[(reply.Length - start) / ElementsPerHolder];
        for (var index = 0; index < holders.Length; index++)
        {
            var position = start + (ElementsPerHolder * index);
            var leaseId = (string)reply[position]!;
            var expiresAt = ParseMilliseconds(reply[position + 1]);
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

    // An expiration time can be the score of a sorted set, which is a double. The conversion is exact, because the value is far below 2^53.
    private static long ParseMilliseconds(RedisResult score) => (long)double.Parse((string)score!, CultureInfo.InvariantCulture);
}
