using System.Diagnostics;

namespace RedisLocking.TestSupport;

/// <summary>Runs a server as a child process that can't outlive this process.</summary>
internal sealed class ServerProcess : IRunningServer
{
    // The server replaces the shell, so the child's PID is the server's PID. A watchdog reads a pipe that only this process holds open. A line
    // indicates a normal shutdown, and end of file indicates that this process died. (The parent-death signal isn't suitable, because it's tied to
    // the thread that started the child, and thread pool threads can exit.) The watchdog isn't a child of the server, because PostgreSQL treats the
    // exit of an unknown child as a crash. It ignores SIGHUP, which the kernel sends to an orphaned process group that contains a stopped process.
    private const string Launcher =
        """log="$1"; shift; exec 3<&0 </dev/null >"$log" 2>&1; ((trap '' HUP; read -r _ <&3 || kill -KILL $$) &); exec "$@" 3<&-""";

    private readonly Process _process;
    private readonly string _logFile;

    private ServerProcess(Process process, string logFile)
    {
        _process = process;
        _logFile = logFile;
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public string Log => File.Exists(_logFile) ? File.ReadAllText(_logFile) : "";

    /// <summary>Runs a command in a directory and writes its log there. The command must be the server process itself, not its parent.</summary>
    public static ServerProcess Start(string directory, params IEnumerable<string> command)
    {
        RunningTest.RequireTier(TestTier.System, "starts a program");
        return StartRedis(directory, command);
    }

    /// <summary>Starts redis-server like <see cref="Start"/>, but doesn't require the System tier.</summary>
    public static ServerProcess StartRedis(string directory, IEnumerable<string> command)
    {
        var logFile = Path.Combine(directory, "server.log");
        File.Delete(logFile);
        string[] arguments = ["-c", Launcher, "sh", logFile, .. command];
        var start = new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardInput = true, WorkingDirectory = directory };
        return new ServerProcess(Process.Start(start)!, logFile);
    }

    /// <summary>Simulates a crash by sending SIGKILL.</summary>
    public Task KillAsync()
    {
        _process.Kill();
        return WaitForExitAsync();
    }

    /// <summary>Stops the server and its child processes by sending SIGQUIT.</summary>
    public Task QuitAsync()
    {
        if (!HasExited)
            ProcessSignals.Quit(Id);
        return WaitForExitAsync();
    }

    public void Pause() => ProcessSignals.Pause(GetRunningProcessId());

    public void Resume() => ProcessSignals.Resume(GetRunningProcessId());

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }

    private async Task WaitForExitAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(TestTimeouts.LongOperation);
        try
        {
            await _process.StandardInput.WriteLineAsync();
        }
        catch (IOException)
        {
            // The watchdog was already killed, so it doesn't need to be notified.
        }
    }

    private int GetRunningProcessId()
    {
        ObjectDisposedException.ThrowIf(HasExited, this);
        return Id;
    }
}
