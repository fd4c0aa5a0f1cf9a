using System.CommandLine;
using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Commands;

/// <summary>Defines the options that specify a lock and how it's acquired.</summary>
internal sealed class LockOptions
{
    private const string Forever = "forever";

    private readonly Option<string> _key = new("--key", "-k")
    {
        Description = "The lock's name: 1 to 1,024 bytes, any characters",
        HelpName = "name",
        Required = true,
    };

    private readonly Option<string> _wait = new("--wait", "-w")
    {
        Description = "How long to wait for the lock: 0, a duration, or forever (default: 0)",
        HelpName = "duration",
    };

    private readonly Option<string> _mode = new("--mode")
    {
        Description = "Acquire a reader-writer lock in this mode (default: a mutex)",
        HelpName = "read|write",
    };

    private readonly Option<int?> _permits = new("--permits")
    {
        Description = "The maximum number of concurrent holders: 1 to 1,000,000 (default: one)",
        HelpName = "n",
    };

    private readonly Option<string> _minHold = new("--min-hold")
    {
        Description = "How long the lock remains held after acquisition, even if it is released: up to 24h (default: 0)",
        HelpName = "duration",
    };

    private readonly CommonLeaseOptions _leaseOptions = new();

    public LockOptions() => _mode.CompletionSources.Add("read", "write");

    public IEnumerable<Option> Options => [_key, _wait, _mode, _permits, _minHold, .. _leaseOptions.Options];

    /// <summary>Reads the lock request.</summary>
    /// <exception cref="CommandException">A value is invalid or out of range.</exception>
    public LockRequest Read(ParseResult parsed, TimeSpan defaultWait = default)
    {
        var (ttl, owner) = _leaseOptions.Read(parsed);
        var wait = parsed.GetValue(_wait) == Forever ? Timeout.InfiniteTimeSpan : CommonLeaseOptions.GetDuration(parsed, _wait, defaultWait);
        var (kind, permits) = ReadKind(parsed);
        var minHold = CommonLeaseOptions.GetDuration(parsed, _minHold, TimeSpan.Zero);
        if (minHold > LeaseOptions.MaxTtl)
            throw CommandException.Usage($"--min-hold must be at most 24h, but is '{parsed.GetValue(_minHold)}'.");

        var name = new LockName(parsed.GetRequiredValue(_key));
        return new LockRequest(name, ttl, wait, owner, kind, permits) { MinHold = minHold };
    }

    private (RequestKind Kind, int Permits) ReadKind(ParseResult parsed)
    {
        var mode = parsed.GetValue(_mode);
        if (parsed.GetValue(_permits) is { } permits)
        {
            if (mode is not null)
                throw CommandException.Usage("--mode and --permits cannot be used together. A lock is either a reader-writer lock or a semaphore.");
            if (permits is < 1 or > ILockProvider.MaxPermits)
                throw CommandException.Usage(string.Create(CultureInfo.InvariantCulture, $"--permits must be from 1 to 1,000,000, but is {permits}."));

            return (RequestKind.Permit, permits);
        }

        var kind = mode switch
        {
            null => RequestKind.Exclusive,
            "read" => RequestKind.Read,
            "write" => RequestKind.Write,
            _ => throw CommandException.Usage($"--mode must be read or write, but is {SettingValue.FormatForMessage(mode)}."),
        };
        return (kind, Permits: 1);
    }
}
