using System.Globalization;
using System.Net;
using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the information that one Redis server reports. A property is null or empty if the server doesn't provide its value.</summary>
internal sealed record Node(EndPoint EndPoint, bool IsPrimary)
{
    public string Address => EndPointFormatter.Format(EndPoint);

    /// <summary>Gets a hash slot that this node serves, if it's a primary in Redis Cluster.</summary>
    public int? Slot { get; init; }

    /// <summary>Gets the fields of INFO.</summary>
    public IReadOnlyDictionary<string, string> Info { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets the results of CONFIG GET.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets the measured round-trip times, shortest first. The list is empty if the server doesn't respond.</summary>
    public IReadOnlyList<TimeSpan> RoundTrips { get; init; } = [];

    /// <summary>Gets the offset of the server's clock from this machine's clock, or null if it couldn't be measured.</summary>
    public ClockOffset? Clock { get; init; }

    public bool IsResponding => RoundTrips.Count > 0;

    public string? Version
    {
        get
        {
            // Check for Valkey first, because it also reports the Redis version that it's compatible with.
            if (Info.TryGetValue("valkey_version", out var valkey))
                return $"Valkey {valkey}";
            return Info.TryGetValue("redis_version", out var redis) ? $"Redis {redis}" : null;
        }
    }

    public string? EvictionPolicy => Info.GetValueOrDefault("maxmemory_policy") ?? Settings.GetValueOrDefault("maxmemory-policy");

    /// <summary>Gets maxmemory in bytes, which is 0 if there is no limit.</summary>
    public long? MemoryLimit => ParseNumber(Info.GetValueOrDefault("maxmemory") ?? Settings.GetValueOrDefault("maxmemory"));

    public int? ReplicaCount => (int?)ParseNumber(Info.GetValueOrDefault("connected_slaves"));

    /// <summary>Gets the fields of each replica, from lines such as <c>slave0:ip=10.0.0.2,port=6379,state=online</c>.</summary>
    public IEnumerable<IReadOnlyDictionary<string, string>> Replicas =>
        Enumerable.Range(0, ReplicaCount ?? 0)
            .Select(number => Info.GetValueOrDefault($"slave{number}"))
            .OfType<string>()
            .Select(line => ParsePairs(line.Split(','), '='));

    public static long? ParseNumber(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Reads the address of a server from the fields that a primary or a Sentinel lists for it.</summary>
    public static EndPoint? ParseEndPoint(IReadOnlyDictionary<string, string> fields)
    {
        var host = fields.GetValueOrDefault("ip", "");
        var port = fields.GetValueOrDefault("port");
        var isIPv6 = host.Contains(':', StringComparison.Ordinal);
        return EndPointCollection.TryParse(isIPv6 ? $"[{host}]:{port}" : $"{host}:{port}");
    }

    /// <summary>Parses name-value pairs, such as <c>port=6379</c> or <c>role:master</c>. Entries without the separator are skipped.</summary>
    public static IReadOnlyDictionary<string, string> ParsePairs(IEnumerable<string> entries, char separator) =>
        entries
            .Select(entry => entry.Split(separator, 2))
            .Where(pair => pair.Length == 2)
            .DistinctBy(pair => pair[0], StringComparer.Ordinal)
            .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
}

/// <summary>Represents how far the clock of a server is ahead of this machine's clock.</summary>
/// <param name="Ahead">The estimate. It is negative if the server is behind.</param>
/// <param name="Error">The maximum error of the estimate, which is half of the round-trip time.</param>
internal readonly record struct ClockOffset(TimeSpan Ahead, TimeSpan Error)
{
    /// <summary>Gets the lowest value that the true offset can have.</summary>
    public TimeSpan MinAhead => Ahead - Error;

    /// <summary>Gets the highest value that the true offset can have.</summary>
    public TimeSpan MaxAhead => Ahead + Error;

    /// <summary>Gets a lower bound for the difference between the two clocks, in either direction.</summary>
    public TimeSpan MinDifference => Ahead.Duration() - Error;

    /// <summary>Gets an upper bound for the difference between the two clocks, in either direction.</summary>
    public TimeSpan MaxDifference => Ahead.Duration() + Error;
}
