using System.Diagnostics;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Reserves one core for the application. Until disposal, this process and the servers that it starts run on the other cores.</summary>
internal sealed class CoreAssignment : IDisposable
{
    private readonly long _allCores;
    private readonly long _applicationCore;

    public CoreAssignment()
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessorCount < 2)
            throw new PlatformNotSupportedException("This scenario requires Linux and at least two cores.");

        using var process = Process.GetCurrentProcess();
        _allCores = process.ProcessorAffinity;
        _applicationCore = 1L << (int)long.TrailingZeroCount(_allCores);
        SetAffinity(_allCores & ~_applicationCore);
    }

    /// <summary>Gets the command prefix that starts a program on the reserved core.</summary>
    public IReadOnlyList<string> Launcher => ["taskset", $"{_applicationCore:x}"];

    public void Dispose() => SetAffinity(_allCores);

    // On Linux, setting Process.ProcessorAffinity moves only the main thread.
    private static void SetAffinity(long cores)
    {
        var start = new ProcessStartInfo("taskset", ["--all-tasks", "--pid", $"{cores:x}", $"{Environment.ProcessId}"]) { RedirectStandardOutput = true };
        using var taskset = Process.Start(start)!;
        taskset.StandardOutput.ReadToEnd();
        taskset.WaitForExit();
        if (taskset.ExitCode != 0)
            throw new InvalidOperationException($"Cannot set the processor affinity, because taskset exited with code {taskset.ExitCode}.");
    }
}
