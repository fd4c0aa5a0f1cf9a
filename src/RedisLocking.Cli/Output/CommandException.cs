namespace RedisLocking.Cli.Output;

/// <summary>The exception that is thrown when a command fails. It contains a one-line message for the user, and the exit code.</summary>
/// <param name="exitCode">One of <see cref="ExitCodes"/>.</param>
/// <param name="code">The machine-readable error code.</param>
/// <param name="message">The message.</param>
internal sealed class CommandException(int exitCode, string code, string message) : Exception(message)
{
    public int ExitCode => exitCode;

    public string Code => code;

    public static CommandException Usage(string message) => new(ExitCodes.Usage, "usage", message);

    public static CommandException Unavailable(string message) => new(ExitCodes.Unavailable, "unavailable", message);

    public static CommandException Lost(string message) => new(ExitCodes.Lost, "lost", message);
}
