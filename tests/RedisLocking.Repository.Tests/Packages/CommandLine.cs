using System.Diagnostics;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Runs a command to its end, as a user would type it.</summary>
internal static class CommandLine
{
    // Each command takes seconds; this is for a machine that is busy with something else.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <returns>What the command wrote.</returns>
    /// <exception cref="InvalidOperationException">It failed; the message has its output.</exception>
    public static async Task<string> RunAsync(string folder, string command, IReadOnlyDictionary<string, string> environment)
    {
        var (exitCode, output) = await TryRunAsync(folder, command, environment);
        return exitCode == 0 ? output : throw new InvalidOperationException($"'{command}' ended with {exitCode}:\n{output}");
    }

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

        RunningTest.Needs(TestTier.System, "starts a program");
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(Patience);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return (process.ExitCode, await output + await errors);
    }
}
