using System.CommandLine;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;
using RedisLocking.Cli.Running;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Commands;

/// <summary>Defines the options for the command that runs under a lease, and for its grace period.</summary>
/// <param name="example">An example for the error message if the command is missing.</param>
internal sealed class CommandOptions(string example)
{
    private readonly Option<string> _grace = new("--grace")
    {
        Description = "The time between TERM and KILL when the lease is lost: at most half of the TTL (default: a third of the TTL, at most 10s)",
        HelpName = "duration",
    };

    private readonly Argument<string[]> _command = new("command")
    {
        Description = "The command to run, after --",
        Arity = ArgumentArity.ZeroOrMore,
        CaptureRemainingTokens = true,
    };

    public Option GraceOption => _grace;

    public Argument CommandArgument => _command;

    /// <summary>Returns the command and its arguments as they were typed, or an empty array if the command is missing.</summary>
    public string[] GetCommandLine(ParseResult parsed) => parsed.GetValue(_command) ?? [];

    /// <summary>Reads the command, its lock and the timing of its lease.</summary>
    /// <exception cref="CommandException">The command is missing or cannot be found, or a value is out of range.</exception>
    [UnsupportedOSPlatform("windows")]
    public RunRequest Read(ParseResult parsed, Func<ParseResult, LockRequest> readLock)
    {
        var commandLine = GetCommandLine(parsed);
        if (commandLine.Length == 0)
            throw CommandException.Usage($"{parsed.CommandResult.Command.Name} needs a command after --, as in: {example}");
        var request = readLock(parsed);
        var grace = CommonLeaseOptions.GetDuration(parsed, _grace, LeaseTimes.GetDefaultGrace(request.Ttl));
        var maxGrace = LeaseTimes.GetMaxGrace(request.Ttl);
        if (grace > maxGrace)
        {
            throw CommandException.Usage(
                $"--grace must be at most half of the TTL, {DurationText.Format(maxGrace)} of {DurationText.Format(request.Ttl)}, "
                + $"but is '{parsed.GetValue(_grace)}'. "
                + "The command must exit before another caller can acquire the lock.");
        }

        return new RunRequest(request, new LeaseTimes(request.Ttl, grace), CommandLine.Resolve(commandLine));
    }

    /// <summary>Creates the exception for Windows, where commands can't run under a lease.</summary>
    public static CommandException CreateWindowsNotSupportedException(string command) =>
        CommandException.Usage($"{command} needs signals and process groups, which Windows does not have. Use acquire, renew and release.");
}
