namespace RedisLocking.TestSupport;

/// <summary>Represents the exit code, standard output and standard error of a <see cref="Command"/>.</summary>
public sealed record CommandResult(int ExitCode, string Output, string Errors)
{
    internal string CommandLine { get; init; } = "";

    /// <summary>Throws an exception that contains the command line and its output, unless the exit code is 0.</summary>
    public void ShouldSucceed(string? message = null)
    {
        if (ExitCode != 0)
            throw new InvalidOperationException($"{message} '{CommandLine}' exited with code {ExitCode}:\n{Output}{Errors}".TrimStart());
    }
}
