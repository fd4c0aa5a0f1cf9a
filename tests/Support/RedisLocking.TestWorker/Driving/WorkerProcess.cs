using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.TestWorker;

/// <summary>Runs RedisLocking.TestWorker in a child process that a test can pause and kill. The child can't outlive this process.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    // The worker exits when its standard input is closed, but not while it's paused. A watchdog therefore checks once per second whether this process
    // is still running. The watchdog ignores SIGHUP, which the kernel sends to an orphaned process group that contains a stopped process. The worker
    // replaces the shell, so the child's PID is the worker's PID.
    private const string Launcher =
        """test="$1"; shift; (trap '' HUP; while kill -0 $$; do kill -0 "$test" || kill -KILL $$; sleep 1; done) </dev/null >/dev/null 2>&1 & exec "$@" """;

    private static readonly string DefaultPath = typeof(WorkerProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == "TestWorker").Value!;

    private static readonly string MinClientPath = Path.GetFullPath(Path.Combine(DefaultPath, "..", "..", "least-client", Path.GetFileName(DefaultPath)));

    // The worker uses the same StackExchange.Redis version as the tests. See LeastClient.targets.
    private static readonly string WorkerPath = new DirectoryInfo(AppContext.BaseDirectory).Name is "least-client" ? MinClientPath : DefaultPath;

    private readonly Process _process;

    private WorkerProcess(Process process) => _process = process;

    /// <summary>Starts a worker for the server and waits until it's ready.</summary>
    public static Task<WorkerProcess> StartAsync(RedisServer server, params IEnumerable<string> arguments) =>
        StartAsync(server.ConnectionString, arguments);

    /// <summary>Starts a worker for a connection string, which can list multiple servers, and waits until it's ready.</summary>
    public static Task<WorkerProcess> StartAsync(string connectionString, params IEnumerable<string> arguments) =>
        LaunchAsync(WorkerPath, connectionString, arguments);

    /// <summary>Starts a worker that uses the minimum supported StackExchange.Redis version, regardless of the version that the tests use.</summary>
    public static Task<WorkerProcess> StartWithMinClientAsync(string connectionString, params IEnumerable<string> arguments) =>
        LaunchAsync(MinClientPath, connectionString, arguments);

    private static async Task<WorkerProcess> LaunchAsync(string workerPath, string connectionString, IEnumerable<string> arguments)
    {
        RunningTest.RequireTier(TestTier.System, "starts a program");
        string[] command =
        [
            "-c", Launcher, "sh", Environment.ProcessId.ToString(CultureInfo.InvariantCulture), "dotnet", workerPath, connectionString, .. arguments,
        ];
        var start = new ProcessStartInfo("/bin/sh", command) { RedirectStandardInput = true, RedirectStandardOutput = true };
        var worker = new WorkerProcess(Process.Start(start)!);
        (await worker.NextLineAsync()).ShouldBe("ready");
        return worker;
    }

    /// <summary>Reads the next output line, waiting up to one minute.</summary>
    public async Task<string> NextLineAsync()
    {
        var line = await NextLineOrEndAsync();
        return line ?? throw new InvalidOperationException("The worker has exited.");
    }

    /// <summary>Reads the next output line, or returns null at the end of the output.</summary>
    public Task<string?> NextLineOrEndAsync() => _process.StandardOutput.ReadLineAsync().WithTestTimeout();

    public async Task SendAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        await _process.StandardInput.FlushAsync();
    }

    public void Pause() => ProcessSignals.Pause(_process.Id);

    public void Resume() => ProcessSignals.Resume(_process.Id);

    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            await KillAsync();
        _process.Dispose();
    }
}
