using System.Diagnostics;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs another copy of this program as a worker. The worker exits when its input closes, which also happens if this process crashes.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(90);

    private readonly Process _process;
    private readonly CancellationToken _stop;

    private WorkerProcess(Process process, CancellationToken stop)
    {
        _process = process;
        _stop = stop;
    }

    public static WorkerProcess Start(CancellationToken stop)
    {
        // Under 'dotnet run' the process is this program's own executable; under 'dotnet X.dll' it is dotnet.
        var program = Environment.ProcessPath ?? throw new InvalidOperationException("The path of this program is not known.");
        string[] command = Path.GetFileNameWithoutExtension(program) == "dotnet"
            ? [Environment.GetCommandLineArgs()[0], WorkerProgram.Verb]
            : [WorkerProgram.Verb];
        var start = new ProcessStartInfo(program, command) { RedirectStandardInput = true, RedirectStandardOutput = true };
        return new WorkerProcess(Process.Start(start)!, stop);
    }

    /// <summary>Sends a request and waits for its reply. Only one request can be pending.</summary>
    /// <param name="request">The request.</param>
    /// <param name="expectedDuration">The expected duration. The call times out 90 seconds after that.</param>
    public async Task<TReply> SendAsync<TReply>(WorkerRequest request, TimeSpan expectedDuration = default)
        where TReply : WorkerReply
    {
        await _process.StandardInput.WriteLineAsync(WorkerLine.Write(request));
        await _process.StandardInput.FlushAsync(_stop);
        var line = await _process.StandardOutput.ReadLineAsync(_stop).AsTask().WaitAsync(expectedDuration + ReplyTimeout, _stop)
            ?? throw new InvalidOperationException($"A worker process exited while handling {request}.");
        return WorkerLine.Read<WorkerReply>(line) switch
        {
            TReply reply => reply,
            FailedReply failed => throw new InvalidOperationException($"A worker process failed to handle {request}. {failed.Exception}"),
            var other => throw new InvalidDataException($"A worker process returned {other} for {request}."),
        };
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync(CancellationToken.None).WaitAsync(ReplyTimeout, CancellationToken.None);
        }
        catch (Exception failure) when (failure is TimeoutException or IOException)
        {
            _process.Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
        }
        finally
        {
            _process.Dispose();
        }
    }
}
