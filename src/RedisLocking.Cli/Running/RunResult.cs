using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Running;

/// <summary>Represents the result of a command that ran under a lease.</summary>
/// <param name="ExitCode">
/// The exit code of the command. If a terminating signal arrived before the command started, or if a cron job exited with 0 after such a signal, the
/// value is 128 plus the signal number instead. The value isn't used if <paramref name="LostException"/> is set.
/// </param>
/// <param name="LostException">The exception to report if the lease was lost, and otherwise null.</param>
internal sealed record RunResult(int ExitCode, CommandException? LostException = null);
