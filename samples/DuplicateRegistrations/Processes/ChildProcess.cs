using System.Diagnostics;

namespace DuplicateRegistrations.Processes;

/// <summary>Represents a child process that is stopped on disposal, or if this process crashes.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    /// <summary>
    /// A shell script that runs the child and stops it when the shell's standard input closes. That happens when this process closes the stream
    /// or exits. Signal handlers aren't enough, because they don't run after <c>kill -9</c>, and macOS lacks <c>KillOnParentExit</c>.
    /// </summary>
    private const string WatchdogScript = """
        trap '' INT HUP
        exec 3<&0
        "$@" 3<&- & child=$!
        { read -r _ <&3; kill "$child"; } & reader=$!
        wait "$child"; status=$?
        kill "$reader" 2>/dev/null
        exit $status
        """;

    private const int MaxRetainedLines = 20;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    private readonly Process _process;
    private readonly string _name;
    private readonly Queue<string> _lastLines = new();

    private ChildProcess(string name, ProcessStartInfo start, Action<string> onLine)
    {
        _name = name;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => RecordLine(line.Data, onLine);
        _process.ErrorDataReceived += (_, line) => RecordLine(line.Data, onLine);
    }

    /// <summary>Starts the program and calls <paramref name="onLine"/> for each line of its output.</summary>
    public static ChildProcess Start(string program, IReadOnlyList<string> arguments, string folder, Action<string> onLine)
    {
        IEnumerable<string> command = OperatingSystem.IsWindows()
            ? [program, .. arguments]
            : ["/bin/sh", "-c", WatchdogScript, "sh", program, .. arguments];
        var start = new ProcessStartInfo(command.First(), command.Skip(1))
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (OperatingSystem.IsWindows())
            start.KillOnParentExit = true;

        // The servers run for seconds and share their cores, so profiling their code and spinning their threads would only delay them.
        start.Environment["DOTNET_TieredPGO"] = "0";
        start.Environment["DOTNET_TC_CallCountThreshold"] = "0x4000";
        start.Environment["DOTNET_gcServer"] = "0";
        start.Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";

        var child = new ChildProcess($"{program} {arguments[0]}", start, onLine);
        child._process.Start();
        child._process.BeginOutputReadLine();
        child._process.BeginErrorReadLine();
        return child;
    }

    /// <summary>Waits for <paramref name="ready"/>, which the caller completes when the child prints its startup message.</summary>
    /// <exception cref="ChildFailedException">The child exited, or wasn't ready within <paramref name="timeout"/>.</exception>
    public async Task<T> WhenReadyAsync<T>(Task<T> ready, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var stopWaiting = new CancellationTokenSource();
        var exited = _process.WaitForExitAsync(stopWaiting.Token);
        try
        {
            await Task.WhenAny(ready, exited).WaitAsync(timeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new ChildFailedException($"{_name} was not ready after {timeout.TotalSeconds:0} s.{FormatOutput()}");
        }
        finally
        {
            await stopWaiting.CancelAsync();
        }

        return ready.IsCompleted
            ? await ready
            : throw new ChildFailedException($"{_name} exited with code {_process.ExitCode} before it was ready.{FormatOutput()}");
    }

    public async ValueTask DisposeAsync()
    {
        if (OperatingSystem.IsWindows())
            _process.Kill(entireProcessTree: true);

        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync().WaitAsync(StopTimeout);
        }
        catch (TimeoutException)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }
        finally
        {
            _process.Dispose();
        }
    }

    private void RecordLine(string? line, Action<string> onLine)
    {
        if (line is null)
            return;

        lock (_lastLines)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > MaxRetainedLines)
                _lastLines.Dequeue();
        }

        onLine(line);
    }

    private string FormatOutput()
    {
        lock (_lastLines)
            return _lastLines.Count == 0 ? "" : $" Output:{Environment.NewLine}{string.Join(Environment.NewLine, _lastLines)}";
    }
}

/// <summary>The exception that is thrown when a child process fails to start.</summary>
internal sealed class ChildFailedException(string message) : Exception(message);
