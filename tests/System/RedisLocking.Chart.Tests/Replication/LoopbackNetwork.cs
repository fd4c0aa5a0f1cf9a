using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Simulates a cluster network. Each pod has a loopback address, and Redis and Sentinel use free ports.</summary>
internal sealed partial class LoopbackNetwork
{
    /// <summary>The name of the Redis StatefulSet, and of its Service and ConfigMap.</summary>
    public const string Name = "locks-redis-locking-redis";

    public int RedisPort { get; } = LoopbackPort.Pick();

    public int SentinelPort { get; } = LoopbackPort.Pick();

    /// <summary>Gets or sets the address of each pod's Service.</summary>
    public IReadOnlyList<string> Addresses { get; set; } = ["127.0.0.10", "127.0.0.11", "127.0.0.12"];

    /// <summary>Gets a script that resolves the Service names in place of <c>getent hosts</c>.</summary>
    public string GetentScript => $"""
        #!/bin/sh
        case $2 in
        {string.Join('\n', Addresses.Select((address, index) => $"{Name}-node-{index}) echo \"{address}      $2\" ;;"))}
        *) exit 2 ;;
        esac
        """;

    /// <summary>Replaces the default ports of Redis (6379) and Sentinel (26379) with the ports of this network.</summary>
    public string ReplacePorts(string text) => PortRegex().Replace(text, port => port.Value == "6379" ? $"{RedisPort}" : $"{SentinelPort}");

    /// <summary>Replaces the names and ports in a connection string.</summary>
    public string Resolve(string text)
    {
        foreach (var (index, address) in Addresses.Index())
            text = text.Replace($"{Name}-node-{index}:", $"{address}:");

        return ReplacePorts(text.Replace($"{Name}:", $"{Addresses[0]}:"));
    }

    [GeneratedRegex(@"\b2?6379\b")]
    private static partial Regex PortRegex();
}
