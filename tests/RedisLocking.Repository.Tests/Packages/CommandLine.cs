using System.Diagnostics;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Runs a shell command and waits for it to exit.</summary>
internal static class CommandLine
{
    // Commands normally take seconds. This timeout allows for a busy machine.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(10);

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
        var start = new ProcessStartInfo("/bin/sh", ["-c", command])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;

        RunningTest.RequireTier(TestTier.System, "starts a program");
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(CommandTimeout);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return (process.ExitCode, await output + await errors);
    }
}
