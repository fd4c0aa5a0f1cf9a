using System.CommandLine;
using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>The options that name a lock and say how it is taken.</summary>
internal sealed class LockOptions
{
    private const string Forever = "forever";

    private readonly Option<string> _key = new("--key", "-k") { Description = "The lock's name: 1 to 1,024 bytes, any characters", HelpName = "name", Required = true };
    private readonly Option<string> _wait = new("--wait", "-w") { Description = "How long to wait for the lock: 0, a duration, or forever (default: 0)", HelpName = "duration" };
    private readonly Option<string> _mode = new("--mode") { Description = "Take it as one of many readers, or as the only writer (default: neither, one holder)", HelpName = "read|write" };
    private readonly Option<int?> _permits = new("--permits") { Description = "How many may hold the lock at the same time, 1 to 1,000,000 (default: one)", HelpName = "n" };
    private readonly Option<string> _minHold = new("--min-hold") { Description = "How long after its grant the lock stays taken, although it is released: up to 24h (default: 0)", HelpName = "duration" };
    private readonly HoldOptions _hold = new();

    public IEnumerable<Option> Options => [_key, _wait, _mode, _permits, _minHold, .. _hold.Options];

    public LockOptions() => _mode.CompletionSources.Add("read", "write");

    /// <exception cref="FailedException">A value is invalid or out of range.</exception>
    public LockRequest Read(ParseResult parsed, TimeSpan defaultWait = default)
    {
        var (ttl, owner) = _hold.Read(parsed);
        var wait = parsed.GetValue(_wait) == Forever ? Timeout.InfiniteTimeSpan : HoldOptions.Duration(parsed, _wait, defaultWait);
        var (kind, permits) = Kind(parsed);
        var minHold = HoldOptions.Duration(parsed, _minHold, TimeSpan.Zero);
        return minHold <= LeaseOptions.MaxTtl
            ? new LockRequest(new LockName(parsed.GetRequiredValue(_key)), ttl, wait, owner, kind, permits) { MinHold = minHold }
            : throw FailedException.Usage($"--min-hold is at most 24h; '{parsed.GetValue(_minHold)}' is more.");
    }

    private (RequestKind Kind, int Permits) Kind(ParseResult parsed) => (parsed.GetValue(_mode), parsed.GetValue(_permits)) switch
    {
        (null, null) => (RequestKind.Exclusive, 1),
        (null, >= 1 and <= ILockProvider.MaxPermits and int permits) => (RequestKind.Permit, permits),
        (null, var permits) => throw FailedException.Usage(string.Create(CultureInfo.InvariantCulture, $"--permits is 1 to 1,000,000; {permits} is not.")),
        (_, not null) => throw FailedException.Usage("--mode and --permits cannot be used together: a lock has readers and a writer, or it is a semaphore."),
        ("read", _) => (RequestKind.Read, 1),
        ("write", _) => (RequestKind.Write, 1),
        var (mode, _) => throw FailedException.Usage($"--mode is read or write; '{mode}' is neither."),
    };
}
