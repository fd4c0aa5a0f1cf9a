using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Runs a server or a worker as a child process that can't outlive this process. Requires <c>/bin/sh</c>.</summary>
public sealed partial class ServerProcess : IRunningServer
{
    // The server replaces the shell, so the child's PID is the server's PID. A watchdog reads a pipe that only this process holds open. A line
    // indicates a normal shutdown, and end of file indicates that this process died. (KillOnParentExit isn't sufficient, because macOS lacks it, and
    // Linux clears it when a database server changes its user.) The watchdog isn't a child of the server, because PostgreSQL treats the
    // exit of an unknown child as a crash. It ignores SIGHUP, which the kernel sends to an orphaned process group that contains a stopped process.
    private const string LoggingLauncher =
        """log="$1"; shift; exec 3<&0 </dev/null >"$log" 2>&1; ((trap '' HUP; read -r _ <&3 || kill -KILL $$) &); exec "$@" 3<&-""";

    // PosixSignal has no portable members for these signals, but accepts the platform's numbers.
    private static readonly PosixSignal SigStop = (PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19);
    private static readonly PosixSignal SigCont = (PosixSignal)(OperatingSystem.IsMacOS() ? 19 : 18);

    private readonly Process _process;
    private readonly string? _logFile;
    private readonly bool _ownsLogFile;

    private ServerProcess(Command command, string logFile, bool ownsLogFile)
    {
        _process = command.Start(redirectInput: true, launcher: ["/bin/sh", "-c", LoggingLauncher, "sh", logFile]);
        _logFile = logFile;
        _ownsLogFile = ownsLogFile;
        ServerLogs.OnServerStarted(logFile, command);
    }

    private ServerProcess(Process interactiveProcess) => _process = interactiveProcess;

    /// <inheritdoc/>
    public int Id => _process.Id;

    /// <inheritdoc/>
    public bool HasExited => _process.HasExited;

    /// <summary>Gets the exit code of a process that has exited.</summary>
    public int ExitCode => _process.ExitCode;

    /// <summary>Gets the standard output and standard error so far. An interactive process has no log.</summary>
    public string Log => File.Exists(_logFile) ? File.ReadAllText(_logFile) : "";

    /// <summary>Gets the standard input of an interactive process.</summary>
    public StreamWriter StandardInput => IsInteractive ? _process.StandardInput : throw new InvalidOperationException("The process is not interactive.");

    /// <summary>Gets the standard output of an interactive process.</summary>
    public StreamReader StandardOutput => _process.StandardOutput;

    /// <summary>Gets the standard error of an interactive process, if it's redirected.</summary>
    public StreamReader StandardError => _process.StandardError;

    private bool IsInteractive => _logFile is null;

    /// <summary>Runs a command in a directory and writes its log there. The command must be the server process itself, not its parent.</summary>
    public static ServerProcess Start(string directory, params IEnumerable<string> command)
    {
        RequireSystemTier();
        return StartRedis(directory, command);
    }

    /// <summary>Runs a command and writes its log to a temporary file, which is deleted on disposal.</summary>
    public static ServerProcess Start(Command command)
    {
        RequireSystemTier();
        return new ServerProcess(command, Path.GetTempFileName(), ownsLogFile: true);
    }

    /// <summary>Starts redis-server like <see cref="Start(string, IEnumerable{string})"/>, but doesn't require the System tier.</summary>
    public static ServerProcess StartRedis(string directory, IEnumerable<string> command)
    {
        var logFile = Path.Combine(directory, "server.log");
        File.Delete(logFile);
        string[] words = [.. command];
        return new ServerProcess(new Command(words[0], words[1..]) { WorkingDirectory = directory }, logFile, ownsLogFile: false);
    }

    /// <summary>Runs a command that the test controls through its standard streams. The program blocks if the test doesn't read its output.</summary>
    public static ServerProcess StartInteractive(Command command, bool redirectErrors = false)
    {
        RequireSystemTier();
        return new ServerProcess(command.Start(redirectInput: true, redirectOutput: true, redirectErrors, killOnParentExit: true));
    }

    /// <summary>Starts an ASP.NET Core application, and waits until it logs the address that it's listening on.</summary>
    /// <param name="command">The command that starts the application.</param>
    /// <param name="addressFilter">Selects one of multiple addresses. By default, the first address is returned.</param>
    /// <exception cref="InvalidOperationException">The application exited. The message contains its log.</exception>
    public static async Task<(ServerProcess Process, Uri Address)> StartWebAppAsync(Command command, Func<Uri, bool>? addressFilter = null)
    {
        var server = Start(command);
        try
        {
            await Eventually.BecomesTrueAsync(() => server.HasExited || FindAddress() is not null, $"'{command}' is listening", TestTimeouts.LongOperation);
            var address = FindAddress() ?? throw new InvalidOperationException($"'{command}' exited with code {server.ExitCode}:\n{server.Log}");
            return (server, address);
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }

        Uri? FindAddress() => ListeningOn().Matches(server.Log)
            .Select(match => new Uri(match.Groups["address"].Value))
            .FirstOrDefault(address => addressFilter is null || addressFilter(address));
    }

    /// <summary>Simulates a crash by sending SIGKILL.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends SIGKILL, and waits for the process to exit.</summary>
    public Task KillAsync()
    {
        Kill();
        return WaitForExitAsync();
    }

    /// <summary>Stops the server and its child processes by sending SIGQUIT.</summary>
    public Task QuitAsync()
    {
        _process.Signal(PosixSignal.SIGQUIT);
        return WaitForExitAsync();
    }

    /// <summary>Requests a graceful shutdown by sending SIGTERM.</summary>
    public void Terminate() => Signal(PosixSignal.SIGTERM);

    /// <inheritdoc/>
    public void Pause()
    {
        Signal(SigStop);

        // The signal is delivered asynchronously, so the process can still be running.
        if (OperatingSystem.IsLinux() && !SpinWait.SpinUntil(IsStopped, TestTimeouts.LongOperation))
            throw new TimeoutException($"Process {Id} was sent SIGSTOP and still runs after {TestTimeouts.LongOperation.TotalSeconds} s.");
    }

    /// <inheritdoc/>
    public void Resume() => Signal(SigCont);

    /// <summary>Kills the process if it's still running.</summary>
    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
        if (_logFile is not null)
            ServerLogs.OnServerStopped(_logFile);
        if (_ownsLogFile)
            File.Delete(_logFile!);
    }

    /// <summary>Waits for the process to exit. The default timeout is <see cref="TestTimeouts.LongOperation"/>.</summary>
    public async Task WaitForExitAsync(TimeSpan? timeout = null)
    {
        await _process.WaitForExitAsync().WaitAsync(timeout ?? TestTimeouts.LongOperation);
        if (IsInteractive)
            return;

        try
        {
            await _process.StandardInput.WriteLineAsync();
        }
        catch (IOException)
        {
            // The watchdog was already killed, so it doesn't need to be notified.
        }
    }

    private static void RequireSystemTier() => RunningTest.RequireTier(TestTier.System, "starts a program");

    // The address is followed by a line break, or by a quote in a JSON log. Without either, the port might be only partly written.
    [GeneratedRegex("""Now listening on: (?<address>http://[^\s"]+)[\s"]""", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningOn();

    private void Signal(PosixSignal signal)
    {
        var wasRunning = _process.Signal(signal);
        ObjectDisposedException.ThrowIf(!wasRunning, this);
    }

    // The state is the first field after the program's name, which is in parentheses.
    private bool IsStopped()
    {
        var stat = File.ReadAllText($"/proc/{Id}/stat");
        return stat[stat.LastIndexOf(')') + 2] == 'T';
    }
}
