using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Running;

/// <summary>Represents the result of a command that ran under a lease.</summary>
/// <param name="ExitCode">
/// The exit code of the command. It's the code of the signal if one arrived before the command started, or if a job that was signaled to stop exited
/// with 0. It isn't used if <paramref name="LostException"/> is set.
/// </param>
/// <param name="LostException">The exception to report if the lease was lost, and otherwise null.</param>
internal sealed record RunResult(int ExitCode, CommandException? LostException = null);
