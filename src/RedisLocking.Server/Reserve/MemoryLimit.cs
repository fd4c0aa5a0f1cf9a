using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.Server.Stores;
using RedisLocking.Settings;

namespace RedisLocking.Server.Reserve;

/// <summary>Represents the <c>Store:MemoryLimit</c> setting: the Redis memory usage up to which values can grow. The rest is reserved for locks.</summary>
internal sealed partial class MemoryLimit
{
    public const string Name = "Store:MemoryLimit";

    public const string ExpectedFormat = "a percentage of the maxmemory of Redis from 1% to 99%, such as 75%, or a size such as 150mb or 2gb";

    public static readonly SettingDefinition Setting = new("MemoryLimit", typeof(string));

    private const decimal MinBytes = 1_000_000;

    // A percentage if _isPercent is true, and otherwise a number of bytes.
    private readonly decimal _percentOrBytes;
    private readonly bool _isPercent;

    private MemoryLimit(decimal number, bool isPercent)
    {
        _percentOrBytes = number;
        _isPercent = isPercent;
    }

    /// <summary>
    /// Parses a limit, or returns null if it's invalid. The units are the same as in Redis and Kubernetes: 1m is 1,000,000 bytes, and 1mb or 1Mi is
    /// 1,048,576 bytes.
    /// </summary>
    public static MemoryLimit? Parse(string text)
    {
        var match = Syntax().Match(text);
        if (!match.Success)
            return null;

        var number = decimal.Parse(match.Groups["number"].Value.Replace(',', '.'), CultureInfo.InvariantCulture);
        var unit = match.Groups["unit"];
        var isPercent = !unit.Success;
        if (isPercent)
            return number is >= 1 and <= 99 ? new MemoryLimit(number, isPercent: true) : null;

        var bytes = number * GetUnitBytes(unit.Value, isBinary: match.Groups["binary"].Success);
        return bytes >= MinBytes ? new MemoryLimit(bytes, isPercent: false) : null;
    }

    /// <summary>Returns the limit in bytes, or null if it's a percentage of an unknown <c>maxmemory</c>.</summary>
    public long? GetBytes(ServerMemory server) => (long?)(_isPercent ? server.Max * _percentOrBytes / 100 : _percentOrBytes);

    /// <summary>Returns a warning with advice if the limit reserves no memory for locks on a server, and otherwise null.</summary>
    public string? FindWarning(ServerMemory server)
    {
        if (server.Used is null)
            return $"{Name} has no effect, because Redis at {server.Server} does not report its memory usage. Grant the Redis user the +info permission.";
        if (GetBytes(server) is not { } limit)
            return $"{Name} has no effect, because Redis at {server.Server} reports no maxmemory. Set one, or specify the limit as a size such as 150mb.";
        if (limit >= server.Max)
            return $"{Name} reserves no memory for locks, because it is not below the maxmemory of Redis at {server.Server}. Lower it.";
        return null;
    }

    private static decimal GetUnitBytes(string unit, bool isBinary)
    {
        // The units k, m and g are the first, second and third power of the base.
        var power = 1 + "kmg".IndexOf(unit, StringComparison.OrdinalIgnoreCase);
        return (decimal)Math.Pow(isBinary ? 1024 : 1000, power);
    }

    // Matches values such as 75%, 150mb, 1.5Gi and 1,5g. At most two digits can follow a comma, because three could be a thousands separator.
    [GeneratedRegex(
        @"^\s*(?<number>[0-9]{1,9}(\.[0-9]{1,3}|,[0-9]{1,2})?)\s*(%|(?<unit>[kmg])(?<binary>i?b|i)?)\s*$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Syntax();
}
