using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Runs samples/DuplicateRegistrations as a separate process, as a user would.</summary>
internal static class MainJob
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(5);

    private static readonly string Dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));

    private static readonly string AssemblyPath = typeof(MainJob).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == nameof(MainJob)).Value!;

    public static Process Start(string[] arguments, string? pathVariable = null)
    {
        var start = new ProcessStartInfo(Dotnet, [AssemblyPath, .. arguments]) { RedirectStandardOutput = true, RedirectStandardError = true };

        // The sample's web servers inherit this variable. On a busy machine, their first lock operations can exceed the default deadline.
        start.Environment["RedisLocking__OperationDeadline"] = $"{TestTimeouts.ServerCall:c}";
        if (pathVariable is not null)
            start.Environment["PATH"] = pathVariable;
        return Process.Start(start)!;
    }

    /// <summary>Runs the sample and waits for it to exit.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(string[] arguments, string? pathVariable = null)
    {
        using var process = Start(arguments, pathVariable);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync();
            var error = process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync().WaitAsync(RunTimeout);
            return (process.ExitCode, await output, await error);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
