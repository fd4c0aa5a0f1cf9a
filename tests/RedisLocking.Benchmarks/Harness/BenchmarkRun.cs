using System.Runtime;
using System.Security.Cryptography;
using RedisLocking.Benchmarks.CommandLine;
using RedisLocking.Benchmarks.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Holds the state that the scenarios of a run share: the server, the options, the worker processes and the key prefix.</summary>
internal sealed class BenchmarkRun : IAsyncDisposable
{
    public const int SharedProcesses = 4;

    private readonly RedisServer? _privateServer;
    private readonly List<WorkerPool> _pools = [];
    private WorkerPool? _shared;

    private BenchmarkRun(BenchmarkOptions options, RedisServer? privateServer, CancellationToken stop)
    {
        Options = options;
        _privateServer = privateServer;
        Endpoint = options.Redis ?? privateServer!.Endpoint;
        Network = LatencyProxy.TryStart(Endpoint, options.Latency);
        Stop = stop;
        KeyPrefix = privateServer is null ? $"bench-{RandomNumberGenerator.GetHexString(8, lowercase: true)}" : "locks";
    }

    public BenchmarkOptions Options { get; }

    /// <summary>Gets the Redis endpoint as <c>host:port</c>.</summary>
    public string Endpoint { get; }

    /// <summary>Gets a proxy that adds latency to the server, or null if the server is remote.</summary>
    public LatencyProxy? Network { get; }

    /// <summary>Gets the key prefix. A private server uses the default prefix, so that keys have a realistic length.</summary>
    public string KeyPrefix { get; }

    /// <summary>Gets a token that is canceled by Ctrl+C.</summary>
    public CancellationToken Stop { get; }

    public static async Task<BenchmarkRun> StartAsync(BenchmarkOptions options, CancellationToken stop)
    {
        var privateServer = options.Redis is null ? await RedisServer.StartAsync() : null;
        return new BenchmarkRun(options, privateServer, stop);
    }

    /// <summary>Returns the duration of a turn, which is one uninterrupted measurement of one participant. It's shorter with <c>--quick</c>.</summary>
    public TimeSpan GetTurnDuration(double seconds, double quickSeconds) => TimeSpan.FromSeconds(Options.Quick ? quickSeconds : seconds);

    public Task<RedisClient> ConnectAsync() => RedisClient.OpenAsync(Endpoint);

    /// <summary>Starts worker processes, each with its own connection and lock provider.</summary>
    public async Task<WorkerPool> StartWorkersAsync(int processes, string? endpoint = null, IReadOnlyList<string>? quorum = null)
    {
        var pool = await WorkerPool.StartAsync(processes, new ConnectRequest(endpoint ?? Endpoint, KeyPrefix, quorum), Stop);
        lock (_pools)
            _pools.Add(pool);
        return pool;
    }

    /// <summary>Reconnects the shared worker processes, which stay warm for the whole run. The run disposes them.</summary>
    public async Task<WorkerPool> ConnectSharedWorkersAsync(string endpoint)
    {
        if (_shared is null)
        {
            _shared = await StartWorkersAsync(SharedProcesses, endpoint);
            return _shared;
        }

        await _shared.SendToAllAsync<DoneReply>(_ => new ConnectRequest(endpoint, KeyPrefix));
        return _shared;
    }

    /// <summary>Returns the total JIT compilation time of this process and its running workers.</summary>
    public async Task<TimeSpan> ReadCompilationTimeAsync()
    {
        var runningPools = _pools.Where(pool => !pool.IsDisposed);
        var repliesByPool = await Task.WhenAll(runningPools.Select(pool => pool.SendToAllAsync<NumberReply>(_ => new CompilationTimeRequest())));
        var workerSeconds = repliesByPool.SelectMany(replies => replies).Sum(reply => reply.Value);
        return JitInfo.GetCompilationTime() + TimeSpan.FromSeconds(workerSeconds);
    }

    public async ValueTask DisposeAsync()
    {
        if (_shared is not null)
            await _shared.DisposeAsync();
        Network?.Dispose();
        if (_privateServer is not null)
        {
            await _privateServer.DisposeAsync();
            return;
        }

        // Delete the token counters from an external server. Locks are already released, and queues expire.
        await using var redis = await ConnectAsync();
        await redis.Database.KeyDeleteAsync([$"{KeyPrefix}:token", $"{KeyPrefix}:raw:token"]);
    }
}
