using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Permits;

/// <summary>Represents a worker process whose tasks repeatedly acquire locks, and records the leases that it held.</summary>
internal sealed class LoopingWorker : IAsyncDisposable
{
    private readonly WorkerProcess _process;
    private readonly Task<IReadOnlyList<string>> _lines;
    private long? _killedAt;

    private LoopingWorker(WorkerProcess process)
    {
        _process = process;
        _lines = Task.Run(ReadUntilLoopCompletesAsync);
    }

    /// <summary>Starts a new worker process. See the worker's <c>LockLoop.cs</c> for the meaning of the arguments.</summary>
    public static async Task<LoopingWorker> StartAsync(
        RedisServer server, string workload, int seed, int tasks, TimeSpan duration, TimeSpan holdTime, TimeSpan ttl)
    {
        var process = await WorkerProcess.StartAsync(server);
        return await StartLoopAsync(process, workload, seed, tasks, duration, holdTime, ttl);
    }

    /// <summary>Starts the loop in a running process, so that multiple workers can start concurrently.</summary>
    public static async Task<LoopingWorker> StartLoopAsync(
        WorkerProcess process, string workload, int seed, int tasks, TimeSpan duration, TimeSpan holdTime, TimeSpan ttl)
    {
        await process.SendAsync(FormattableString.Invariant(
            $"loop {workload} {seed} {tasks} {(int)duration.TotalMilliseconds} {(int)holdTime.TotalMilliseconds} {(int)ttl.TotalMilliseconds}"));
        return new LoopingWorker(process);
    }

    /// <summary>Kills the process. Its leases are considered held until this call.</summary>
    public Task KillAsync()
    {
        _killedAt = TimeProvider.System.GetTimestamp();
        return _process.KillAsync();
    }

    /// <summary>Returns the leases that the worker held, after it finishes or is killed.</summary>
    public async Task<IReadOnlyList<LeaseInterval>> GetHistoryAsync() => LeaseInterval.Parse(await _lines, _killedAt);

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<IReadOnlyList<string>> ReadUntilLoopCompletesAsync()
    {
        var lines = new List<string>();
        var line = await _process.NextLineOrEndAsync();
        while (line is not (null or "looped"))
        {
            lines.Add(line);
            line = await _process.NextLineOrEndAsync();
        }

        return lines;
    }
}
