using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.Server.Settings;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Reserve;

/// <summary>The setting <c>Store:MemoryLimit</c>: up to which use of Redis' memory the values may grow. The rest is reserved for locks.</summary>
internal sealed partial class MemoryLimit
{
    public const string Name = "Store:MemoryLimit";

    public const string Form = "a share of Redis' maxmemory from 1% to 99%, such as 75%, or a size such as 150mb or 2gb";

    public static readonly KnownSetting Setting = new("MemoryLimit", typeof(string));

    private const decimal LeastBytes = 1_000_000;

    private readonly decimal _number;
    private readonly bool _isPercent;

    private MemoryLimit(decimal number, bool isPercent) => (_number, _isPercent) = (number, isPercent);

    /// <summary>Null if the text has not the allowed <see cref="Form"/>. Units are those of Redis and of Kubernetes: 1m is 1,000,000 bytes, and 1mb or 1Mi is 1,048,576.</summary>
    public static MemoryLimit? Parse(string text)
    {
        if (Syntax().Match(text) is not { Success: true, Groups: var parts })
            return null;
        var number = decimal.Parse(parts["number"].Value.Replace(',', '.'), CultureInfo.InvariantCulture);
        if (!parts["unit"].Success)
            return number is >= 1 and <= 99 ? new MemoryLimit(number, isPercent: true) : null;
        var power = 1 + "kmg".IndexOf(parts["unit"].Value, StringComparison.OrdinalIgnoreCase);
        var bytes = number * (decimal)Math.Pow(parts["binary"].Success ? 1024 : 1000, power);
        return bytes >= LeastBytes ? new MemoryLimit(bytes, isPercent: false) : null;
    }

    /// <summary>The limit in bytes. Null if it is a share of an unknown <c>maxmemory</c>.</summary>
    public long? On(ServerMemory server) => (long?)(_isPercent ? server.Max * _number / 100 : _number);

    /// <summary>Why the limit keeps no room for locks on a server, with the cure. Null if it does.</summary>
    public string? WhyIneffective(ServerMemory server) =>
        server.Used is null ? $"{Name} has no effect, because Redis at {server.Server} does not tell how much memory it uses. Allow its user +info."
        : On(server) is not { } limit ? $"{Name} has no effect, because Redis at {server.Server} shows no maxmemory. Set one, or give the limit as a size such as 150mb."
        : limit >= server.Max ? $"{Name} keeps no room for locks, because it is not below the maxmemory of Redis at {server.Server}. Lower it."
        : null;

    // Three digits after a comma could be thousands.
    [GeneratedRegex(@"^\s*(?<number>[0-9]{1,9}(\.[0-9]{1,3}|,[0-9]{1,2})?)\s*(%|(?<unit>[kmg])(?<binary>i?b|i)?)\s*$", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Syntax();
}
