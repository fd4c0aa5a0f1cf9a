using System.Globalization;
using System.Net;
using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>What one server says about itself. What it refuses to tell is missing or null.</summary>
internal sealed record Node(EndPoint EndPoint, bool IsPrimary)
{
    public string Address => EndPointText.Of(EndPoint);

    /// <summary>A hash slot that this primary of a Cluster serves.</summary>
    public int? Slot { get; init; }

    /// <summary>The fields of INFO.</summary>
    public IReadOnlyDictionary<string, string> Info { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The answers of CONFIG GET.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The measured round trips, the shortest first. There are none if the server does not answer.</summary>
    public IReadOnlyList<TimeSpan> RoundTrips { get; init; } = [];

    public ClockOffset? Clock { get; init; }

    public bool Answers => RoundTrips.Count > 0;

    // Valkey also reports the version of Redis that it is compatible with.
    public string? Version => Info.TryGetValue("valkey_version", out var valkey) ? $"Valkey {valkey}" : Info.TryGetValue("redis_version", out var redis) ? $"Redis {redis}" : null;

    public string? EvictionPolicy => Info.GetValueOrDefault("maxmemory_policy") ?? Settings.GetValueOrDefault("maxmemory-policy");

    /// <summary>Its maxmemory in bytes, which is 0 without a limit.</summary>
    public long? MemoryLimit => Number(Info.GetValueOrDefault("maxmemory") ?? Settings.GetValueOrDefault("maxmemory"));

    public int? ReplicaCount => (int?)Number(Info.GetValueOrDefault("connected_slaves"));

    /// <summary>The fields of each replica, from lines such as <c>slave0:ip=10.0.0.2,port=6379,state=online</c>.</summary>
    public IEnumerable<IReadOnlyDictionary<string, string>> Replicas =>
        Enumerable.Range(0, ReplicaCount ?? 0).Select(number => Info.GetValueOrDefault($"slave{number}")).OfType<string>().Select(line => Pairs(line.Split(','), '='));

    public static long? Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Reads the address of a server from the fields that a primary or a Sentinel lists for it.</summary>
    public static EndPoint? EndPointOf(IReadOnlyDictionary<string, string> fields)
    {
        var (host, port) = (fields.GetValueOrDefault("ip", ""), fields.GetValueOrDefault("port"));
        return EndPointCollection.TryParse(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}");
    }

    /// <summary>Reads names and values. Parts without the separator are left out.</summary>
    public static IReadOnlyDictionary<string, string> Pairs(IEnumerable<string> parts, char separator) =>
        parts.Select(part => part.Split(separator, 2)).Where(pair => pair.Length == 2)
            .DistinctBy(pair => pair[0], StringComparer.Ordinal).ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
}

/// <summary>How far the clock of a server is ahead of this machine's.</summary>
/// <param name="Ahead">The estimate. It is negative if the server is behind.</param>
/// <param name="Error">How far the estimate may be off: half of the round trip.</param>
internal readonly record struct ClockOffset(TimeSpan Ahead, TimeSpan Error);
