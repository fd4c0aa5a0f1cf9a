using System.CommandLine;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;
using RedisLocking.Cli.Running;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Commands;

/// <summary>The options for the command that runs under a lease, and for the time that it has to end.</summary>
/// <param name="example">An example, for the message if the command is missing.</param>
internal sealed class CommandOptions(string example)
{
    private readonly Option<string> _grace = new("--grace")
    {
        Description = "How long the command has between TERM and KILL when the lease is lost: at most half of the TTL (default: a third of it, at most 10s)",
        HelpName = "duration",
    };

    private readonly Argument<string[]> _command = new("command")
    {
        Description = "The command to run, after --",
        Arity = ArgumentArity.ZeroOrMore,
        CaptureRemainingTokens = true,
    };

    public Option Option => _grace;

    public Argument Argument => _command;

    /// <summary>The command as it was typed. Empty if it is missing.</summary>
    public string[] Words(ParseResult parsed) => parsed.GetValue(_command) ?? [];

    /// <exception cref="FailedException">The command is missing or cannot be found, or a value is out of range.</exception>
    [UnsupportedOSPlatform("windows")]
    public RunRequest Read(ParseResult parsed, Func<ParseResult, LockRequest> readLock)
    {
        var words = Words(parsed) is { Length: > 0 } given
            ? given
            : throw FailedException.Usage($"{parsed.CommandResult.Command.Name} needs a command after --, as in: {example}");
        var request = readLock(parsed);
        var grace = HoldOptions.Duration(parsed, _grace, LeaseTimes.DefaultGrace(request.Ttl));
        if (grace > LeaseTimes.LongestGrace(request.Ttl))
        {
            throw FailedException.Usage(
                $"--grace is at most half of the TTL, {DurationText.Format(LeaseTimes.LongestGrace(request.Ttl))} of {DurationText.Format(request.Ttl)}; '{parsed.GetValue(_grace)}' is more: "
                + "the command must have ended before somebody else can get the lock.");
        }

        return new RunRequest(request, new LeaseTimes(request.Ttl, grace), CommandLine.Find(words));
    }

    /// <summary>The failure on Windows, where no command can run under a lease.</summary>
    public static FailedException WindowsHasNot(string command) => FailedException.Usage($"{command} needs signals and process groups, which Windows does not have. Use acquire, renew and release.");
}
