using System.Diagnostics;

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Represents a temporary working directory that is deleted on disposal.</summary>
internal sealed class WorkFolder : IDisposable
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(5);

    public string Path { get; } = Directory.CreateTempSubdirectory("redis-locking-client-").FullName;

    public void Write(string file, string content) => File.WriteAllText(System.IO.Path.Combine(Path, file), content);

    /// <summary>Runs a program in the directory and waits for it to exit.</summary>
    /// <param name="program">Its name or path.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="service">The value of the <c>LOCKS_URL</c> environment variable.</param>
    public async Task<ProgramResult> RunAsync(string program, IEnumerable<string> arguments, Uri? service = null)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = Path, RedirectStandardOutput = true, RedirectStandardError = true };
        if (service is not null)
            start.Environment["LOCKS_URL"] = service.ToString().TrimEnd('/');
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1"; // A reused build node would keep the output streams open.
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["KIOTA_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["KIOTA_OFFLINE_ENABLED"] = "true"; // Disables the update check.

        RunningTest.RequireTier(TestTier.System, "starts a program");
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(RunTimeout);
            return new ProgramResult($"{program} {string.Join(' ', start.ArgumentList)}", process.ExitCode, await output, await errors);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

/// <summary>Represents the exit code and output of a program.</summary>
internal sealed record ProgramResult(string Command, int ExitCode, string Output, string Errors)
{
    public void ShouldSucceed(string? message = null) => ExitCode.ShouldBe(0, $"{message}\n{Command}\n{Output}\n{Errors}");
}
