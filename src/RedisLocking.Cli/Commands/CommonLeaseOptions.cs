using System.CommandLine;
using System.Globalization;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Commands;

/// <summary>Defines the options that apply to every kind of lease.</summary>
internal sealed class CommonLeaseOptions
{
    private const int MaxOwnerLength = 128;

    private readonly Option<string> _ttl = new("--ttl")
    {
        Description = "How long the lock outlives a crash: 100ms to 24h (default: 30s)",
        HelpName = "duration",
    };

    private readonly Option<string> _owner = new("--owner")
    {
        Description = "A label that the list command shows (default: user@machine/pid)",
        HelpName = "label",
    };

    public IEnumerable<Option> Options => [_ttl, _owner];

    /// <summary>Returns the TTL and the owner label.</summary>
    /// <exception cref="CommandException">A value is invalid or out of range.</exception>
    public (TimeSpan Ttl, string Owner) Read(ParseResult parsed)
    {
        var ttl = GetDuration(parsed, _ttl, LeaseOptions.DefaultTtl);
        if (ttl < LeaseOptions.MinTtl || ttl > LeaseOptions.MaxTtl)
            throw CommandException.Usage($"--ttl must be from 100ms to 24h, but is '{parsed.GetValue(_ttl)}'.");

        return (ttl, parsed.GetValue(_owner) ?? GetDefaultOwner());
    }

    /// <summary>Returns the duration that the option specifies, or <paramref name="defaultValue"/> if the option is missing.</summary>
    public static TimeSpan GetDuration(ParseResult parsed, Option<string> option, TimeSpan defaultValue)
    {
        if (parsed.GetValue(option) is not { } text)
            return defaultValue;

        var duration = DurationSetting.Parse(text);
        if (!duration.IsExplicit)
        {
            throw CommandException.Usage(
                $"{option.Name} takes a number and a unit, such as 250ms, 30s, 5m or 24h; {SettingValue.FormatForMessage(text)} is not a duration.");
        }

        return duration.Value;
    }

    private static string GetDefaultOwner()
    {
        var owner = string.Create(CultureInfo.InvariantCulture, $"{Environment.UserName}@{Environment.MachineName}/{Environment.ProcessId}");
        return owner.Length <= MaxOwnerLength ? owner : owner[^MaxOwnerLength..];
    }
}
