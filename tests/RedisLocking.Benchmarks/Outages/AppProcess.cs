using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Runs an application or the lock service on one core, with its console output redirected to a file.</summary>
internal sealed class AppProcess : IAsyncDisposable
{
    private const double BytesPerMegabyte = 1 << 20;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("redis-locking-");
    private readonly ServerProcess _server;
    private readonly string? _savedLogPath;

    /// <summary>Starts the process.</summary>
    /// <param name="program">The assembly and its arguments.</param>
    /// <param name="cores">Provides the core.</param>
    /// <param name="savedLogPath">The file to which disposal copies the log, or null.</param>
    public AppProcess(string[] program, CoreAssignment cores, string? savedLogPath)
    {
        // The host watches its content root for changes, so the log must be in a different directory.
        string[] settings = [$"--urls={Address}", $"--contentRoot={AppContext.BaseDirectory}", "--Logging:LogLevel:Microsoft.AspNetCore=Warning"];
        _server = ServerProcess.Start(_directory.FullName, [.. cores.Launcher, "dotnet", .. program, .. settings]);
        _savedLogPath = savedLogPath;
    }

    public Uri Address { get; } = new($"http://127.0.0.1:{LoopbackPort.Pick()}");

    public int Id => _server.Id;

    // The log can be too large for one string, so it's accessed as a file. The directory contains nothing else.
    private FileInfo Log => _directory.GetFiles().Single();

    public int CountLogLines() => File.ReadLines(Log.FullName).Count();

    public ResourceUsage ReadUsage()
    {
        ThrowIfExited();
        using var process = Process.GetProcessById(Id);
        return new ResourceUsage(Stopwatch.GetTimestamp(), process.TotalProcessorTime, process.PeakWorkingSet64 / BytesPerMegabyte);
    }

    public Task WaitUntilResponsiveAsync(AppClient client) => Eventually.BecomesTrueAsync(
        () =>
        {
            ThrowIfExited();
            return client.SendAsync(HttpMethod.Get, "/healthz");
        },
        "the application responds",
        TestTimeouts.LongOperation);

    private void ThrowIfExited()
    {
        if (_server.HasExited)
            throw new InvalidOperationException($"The application exited. Last log lines:\n{string.Join('\n', File.ReadLines(Log.FullName).TakeLast(30))}");
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        if (_savedLogPath is not null)
            Log.CopyTo(_savedLogPath, overwrite: true);
        _directory.Delete(recursive: true);
    }
}

/// <summary>Represents the resources that a process has used up to a point in time.</summary>
internal sealed record ResourceUsage(long Timestamp, TimeSpan CpuTime, double PeakMegabytes)
{
    public double GetCpuPercentSince(ResourceUsage start) => 100 * (CpuTime - start.CpuTime) / Stopwatch.GetElapsedTime(start.Timestamp, Timestamp);
}
