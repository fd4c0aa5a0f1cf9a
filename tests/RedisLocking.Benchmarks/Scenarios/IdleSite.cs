using System.Diagnostics;
using System.Globalization;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Represents the resources that a site used while idle.</summary>
internal sealed record IdleCost(double CommandsPerSecond, double ScriptsPerSecond, double ProcessBytes, double ServerBytes);

/// <summary>Runs a private server, holds locks on it in this process, and starts a worker process that can wait for them.</summary>
internal sealed class IdleSite(BenchmarkRun run, Awaited awaited) : IAsyncDisposable
{
    private RedisServer? _server;
    private RedisClient? _redis;
    private RedisLockProvider? _locks;
    private WorkerPool? _workers;
    private IAsyncDisposable[] _held = [];

    private WorkerProcess Worker => _workers![0];

    public async Task StartAsync(int holders, int waiters)
    {
        _server = await RedisServer.StartAsync();
        _redis = await RedisClient.OpenAsync(_server.Endpoint);
        _locks = _redis.CreateProvider(run.KeyPrefix);
        _workers = await run.StartWorkersAsync(1, _server.Endpoint);
        _held = await Task.WhenAll(
            Enumerable.Range(0, holders).Select(index => IdleWork.AcquireAsync(_locks, awaited, IdleWork.GetName(awaited, index), run.Stop)));
        await Worker.SendAsync<DoneReply>(new StartWaitersRequest(awaited, waiters));
    }

    public async Task<IdleCost> MeasureCostAsync(TimeSpan window)
    {
        var before = await ServerCommands.ReadAsync(_redis!);
        var startedAt = Stopwatch.GetTimestamp();
        await Task.Delay(window, run.Stop);
        var commands = (await ServerCommands.ReadAsync(_redis!)).Since(before);
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        var heapGrowth = await Worker.SendAsync<NumberReply>(new HeapGrowthRequest());
        var memory = await _redis!.ReadInfoAsync("memory");
        var serverBytes = double.Parse(memory["used_memory"], CultureInfo.InvariantCulture);
        return new IdleCost(commands.All / seconds, commands.Scripts / seconds, heapGrowth.Value, serverBytes);
    }

    /// <summary>Returns the acquire and release pairs per second of one caller in the worker process.</summary>
    public async Task<double> MeasureFreeLocksAsync(TimeSpan turnDuration) => (await Worker.SendAsync<NumberReply>(new FreeLocksRequest(turnDuration))).Value;

    /// <summary>Releases the locks, and measures how many waiters acquire and release theirs and how long that takes.</summary>
    public async Task<(double Served, TimeSpan Time)> ServeAsync()
    {
        var startedAt = Stopwatch.GetTimestamp();
        var pendingReply = Worker.SendAsync<NumberReply>(new ServeWaitersRequest());
        await ReleaseAsync();
        var served = await pendingReply;
        return (served.Value, Stopwatch.GetElapsedTime(startedAt));
    }

    public async ValueTask DisposeAsync()
    {
        if (_workers is not null)
            await _workers.DisposeAsync();
        // Release first, because disposing a provider waits for its holders.
        await ReleaseAsync();
        if (_locks is not null)
            await _locks.DisposeAsync();
        if (_redis is not null)
            await _redis.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
    }

    private Task ReleaseAsync() => Task.WhenAll(_held.Select(lease => lease.DisposeAsync().AsTask()));
}
