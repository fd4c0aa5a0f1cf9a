using System.Diagnostics;
using System.Globalization;

namespace Transfers.Processes;

/// <summary>Runs another copy of this program as a worker, which exits after the specified duration.</summary>
internal sealed class WorkerProcess : IDisposable
{
    public const string Verb = "worker";

    private readonly Process _process;

    private WorkerProcess(Process process) => _process = process;

    public static WorkerProcess Start(string redis, string prefix, TimeSpan duration)
    {
        // When the program runs through the dotnet host, the assembly is the first argument.
        var program = Environment.ProcessPath!;
        string[] hostArguments = program.EndsWith("dotnet", StringComparison.Ordinal) ? [typeof(WorkerProcess).Assembly.Location] : [];
        string[] arguments = [.. hostArguments, Verb, redis, prefix, duration.TotalSeconds.ToString(CultureInfo.InvariantCulture)];
        return new WorkerProcess(Process.Start(new ProcessStartInfo(program, arguments))!);
    }

    /// <summary>Kills the process with SIGKILL to simulate a crash.</summary>
    public void Kill() => _process.Kill();

    public Task WaitForExitAsync() => _process.WaitForExitAsync();

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.Dispose();
    }
}
