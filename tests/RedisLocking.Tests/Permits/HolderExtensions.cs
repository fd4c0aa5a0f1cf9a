using System.Globalization;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Inspects the holders of a shared lock on the Redis server.</summary>
internal static class HolderExtensions
{
    // A reader or writer that acquires a free lock is stored as a string until another caller requests the lock. Otherwise, the holders are
    // a sorted set, scored by expiration time. The scripts distinguish the two with MGET, which returns nil for a key that isn't a string.
    private const string HoldersScript = "return redis.call('MGET', KEYS[1])[1] and redis.call('MGET', KEYS[1]) or redis.call('ZRANGE', KEYS[1], 0, -1)";
    private const string TtlScript = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('PTTL', KEYS[1])";
    private const string ExpireScript = "return redis.call('MGET', KEYS[1])[1] and redis.call('DEL', KEYS[1]) or redis.call('ZADD', KEYS[1], 'XX', 1, ARGV[1])";

    /// <summary>Returns the lease IDs in order of expiration.</summary>
    public static async Task<IReadOnlyList<string>> GetHoldersAsync(this RedisServer server, string lockKey)
    {
        var members = await server.CliAsync("EVAL", HoldersScript, "1", lockKey);

        // A semaphore also stores its size as a member of the set.
        return [.. members.Texts.Select(id => id!).Where(id => !id.StartsWith("size/", StringComparison.Ordinal))];
    }

    /// <summary>Returns the time until the lease expires unless it's renewed.</summary>
    public static async Task<TimeSpan> GetRemainingTtlAsync(this RedisServer server, string lockKey, string leaseId)
    {
        var keyType = await server.CliAsync("TYPE", lockKey);
        if (keyType.Text == "string")
        {
            var ttl = await server.CliAsync("EVAL", TtlScript, "1", lockKey, leaseId);
            return TimeSpan.FromMilliseconds(ttl.Number);
        }

        var score = await server.CliAsync("ZSCORE", lockKey, leaseId);
        var expiresAt = TimeSpan.FromMilliseconds(double.Parse(score.Text!, CultureInfo.InvariantCulture));
        var now = await server.CliAsync("TIME");
        var seconds = long.Parse(now.Texts[0]!, CultureInfo.InvariantCulture);
        var microseconds = long.Parse(now.Texts[1]!, CultureInfo.InvariantCulture);
        return expiresAt - TimeSpan.FromSeconds(seconds) - TimeSpan.FromMicroseconds(microseconds);
    }

    /// <summary>Expires the lease on the server, as if its holder had crashed.</summary>
    public static Task ExpireAsync(this RedisServer server, string lockKey, string leaseId) => server.CliAsync("EVAL", ExpireScript, "1", lockKey, leaseId);

    /// <summary>Waits until the lock is held by exactly the specified leases.</summary>
    public static Task UntilHoldersAreAsync(this RedisServer server, string lockKey, params string[] leaseIds) =>
        Eventually.BecomesTrueAsync(
            async () =>
            {
                var holders = await server.GetHoldersAsync(lockKey);
                return holders.Order(StringComparer.Ordinal).SequenceEqual(leaseIds.Order(StringComparer.Ordinal));
            },
            $"{lockKey} is held by [{string.Join(", ", leaseIds)}]");

    /// <summary>Waits until the process holds the lock, and returns its lease ID.</summary>
    public static async Task<string> UntilPermitHeldByAsync(this RedisServer server, string lockKey, Peer peer)
    {
        string? leaseId = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var holders = await server.GetHoldersAsync(lockKey);
                leaseId = holders.FirstOrDefault(id => id.Contains($"/{peer.ProviderId}/", StringComparison.Ordinal));
                return leaseId is not null;
            },
            $"{lockKey} is held by the process {peer.ProviderId}");
        return leaseId!;
    }

    /// <summary>Waits until the token counter is the only remaining key.</summary>
    public static Task UntilNothingIsLeftAsync(this RedisServer server) =>
        Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token"], "only the token counter is left");
}
