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
        _lines = Task.Run(ReadAsync);
    }

    /// <summary>Starts a new worker process. See the worker's <c>Loop.cs</c> for the meaning of the arguments.</summary>
    public static async Task<LoopingWorker> StartAsync(RedisServer server, string what, int seed, int tasks, TimeSpan length, TimeSpan holdTime, TimeSpan ttl) =>
        await BeginAsync(await WorkerProcess.StartAsync(server), what, seed, tasks, length, holdTime, ttl);

    /// <summary>Starts the loop in a running process, so that multiple workers can start concurrently.</summary>
    public static async Task<LoopingWorker> BeginAsync(WorkerProcess process, string what, int seed, int tasks, TimeSpan length, TimeSpan holdTime, TimeSpan ttl)
    {
        await process.SendAsync(FormattableString.Invariant(
            $"loop {what} {seed} {tasks} {(int)length.TotalMilliseconds} {(int)holdTime.TotalMilliseconds} {(int)ttl.TotalMilliseconds}"));
        return new LoopingWorker(process);
    }

    /// <summary>Kills the process. Its leases are considered held until this call.</summary>
    public Task KillAsync()
    {
        _killedAt = TimeProvider.System.GetTimestamp();
        return _process.KillAsync();
    }

    /// <summary>Returns the leases that the worker held, after it finishes or is killed.</summary>
    public async Task<IReadOnlyList<LeaseInterval>> HistoryAsync() => LeaseInterval.Parse(await _lines, _killedAt);

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<IReadOnlyList<string>> ReadAsync()
    {
        var lines = new List<string>();
        while (await _process.NextLineOrEndAsync() is { } line && line != "looped")
            lines.Add(line);
        return lines;
    }
}
