using System.Diagnostics;

namespace RedisLocking.Chart.Tests.Tools;

/// <summary>Runs a program to completion.</summary>
internal static class Command
{
    // Most commands take less than a second, but the first tool installation downloads files.
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(5);

    public static async Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;

        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(RunTimeout);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
        return new CommandResult(process.ExitCode, await output, await errors);
    }
}

/// <summary>Represents the exit code and output of a program.</summary>
internal sealed record CommandResult(int ExitCode, string Output, string Errors);
