using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Runs a shell command and waits for it to exit.</summary>
internal static class CommandLine
{
    /// <summary>Runs a command that must succeed.</summary>
    /// <returns>The output of the command.</returns>
    /// <exception cref="InvalidOperationException">The command failed. The message contains its output.</exception>
    public static async Task<string> RunAsync(string folder, string command, IReadOnlyDictionary<string, string> environment)
    {
        var (exitCode, output) = await TryRunAsync(folder, command, environment);
        return exitCode == 0 ? output : throw new InvalidOperationException($"'{command}' exited with code {exitCode}:\n{output}");
    }

    /// <summary>Runs a command that is allowed to fail.</summary>
    /// <returns>The exit code, and the standard output followed by the standard error.</returns>
    public static async Task<(int ExitCode, string Output)> TryRunAsync(string folder, string command, IReadOnlyDictionary<string, string> environment)
    {
        var result = await new Command("/bin/sh", "-c", command) { WorkingDirectory = folder }.SetVariables(environment).RunAsync();
        return (result.ExitCode, result.Output + result.Errors);
    }
}
