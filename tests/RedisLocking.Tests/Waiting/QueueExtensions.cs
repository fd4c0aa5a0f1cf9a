using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Inspects waiters and subscriptions on the Redis server.</summary>
internal static partial class QueueExtensions
{
    /// <summary>Returns the lease IDs that are waiting for the lock, in queue order.</summary>
    public static async Task<IReadOnlyList<string>> GetQueueEntriesAsync(this RedisServer server, string lockKey) =>
        [.. (await server.CliAsync("ZRANGE", $"{lockKey}:queue", "0", "-1")).Texts.Select(id => id!)];

    /// <summary>Waits until the queue has the specified number of entries, and returns their lease IDs.</summary>
    public static async Task<IReadOnlyList<string>> UntilQueuedAsync(this RedisServer server, string lockKey, int entries = 1)
    {
        IReadOnlyList<string> ids = [];
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                ids = await server.GetQueueEntriesAsync(lockKey);
                return ids.Count == entries;
            },
            $"{entries} processes wait for {lockKey}");
        return ids;
    }

    public static Task UntilSubscribedAsync(this RedisServer server, Peer peer) =>
        Eventually.BecomesTrueAsync(async () => await server.IsSubscribedAsync(peer), "the process is subscribed to its wake channel");

    public static Task UntilUnsubscribedAsync(this RedisServer server, Peer peer) =>
        Eventually.BecomesTrueAsync(async () => !await server.IsSubscribedAsync(peer), "the process's wake channel has no subscriber");

    /// <summary>Waits until the lock's value is a lease ID of the specified process.</summary>
    public static Task UntilHeldByAsync(this RedisServer server, string lockKey, Peer peer) =>
        Eventually.BecomesTrueAsync(
            async () => (await server.CliAsync("GET", lockKey)).Text?.Contains($"/{peer.ProviderId}/", StringComparison.Ordinal) == true,
            $"{lockKey} is held by the process {peer.ProviderId}");

    /// <summary>Waits until the server has run one more script for any client.</summary>
    public static async Task UntilScriptRunAsync(this RedisServer server)
    {
        var before = await server.CountScriptsRunAsync();
        await server.UntilScriptRunAsync(before);
    }

    /// <summary>Waits until the server has run more than the specified number of scripts.</summary>
    public static async Task UntilScriptRunAsync(this RedisServer server, long before)
    {
        await Eventually.BecomesTrueAsync(async () => await server.CountScriptsRunAsync() > before, "one more script was run");
    }

    /// <summary>Returns the number of scripts that the server has run, including the native delete commands that replace the release script.</summary>
    public static async Task<long> CountScriptsRunAsync(this RedisServer server)
    {
        var statistics = (await server.CliAsync("INFO", "commandstats")).Text!;
        return ScriptCallsRegex().Matches(statistics).Sum(match => long.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
    }

    public static async Task<bool> IsSubscribedAsync(this RedisServer server, Peer peer) =>
        (await server.CliAsync("PUBSUB", "NUMSUB", peer.WakeChannel)).Items[1].Number > 0;

    [GeneratedRegex("cmdstat_(?:eval|evalsha|delex|delifeq):calls=([0-9]+)")]
    private static partial Regex ScriptCallsRegex();
}
