using System.Runtime;
using System.Security.Cryptography;
using RedisLocking.Benchmarks.CommandLine;
using RedisLocking.Benchmarks.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>What the scenarios of one run share: the server, the options, and keys that no other run uses.</summary>
internal sealed class BenchmarkRun : IAsyncDisposable
{
    public const int SharedProcesses = 4;

    private readonly RedisServer? _ownServer;
    private readonly List<WorkerPool> _pools = [];
    private WorkerPool? _shared;

    private BenchmarkRun(BenchmarkOptions options, RedisServer? ownServer, CancellationToken stop)
    {
        Options = options;
        _ownServer = ownServer;
        Endpoint = options.Redis ?? ownServer!.Endpoint;
        Network = Network.TryStart(Endpoint);
        Stop = stop;
        KeyPrefix = ownServer is null ? $"bench-{RandomNumberGenerator.GetHexString(8, lowercase: true)}" : "locks";
    }

    public BenchmarkOptions Options { get; }

    /// <summary><c>host:port</c>.</summary>
    public string Endpoint { get; }

    /// <summary>A way to the server that takes 1 ms longer; null if the server is remote.</summary>
    public Network? Network { get; }

    /// <summary>The default on a server of our own, whose keys are then as long as a user's.</summary>
    public string KeyPrefix { get; }

    /// <summary>Cancelled by Ctrl+C.</summary>
    public CancellationToken Stop { get; }

    public static async Task<BenchmarkRun> StartAsync(BenchmarkOptions options, CancellationToken stop) =>
        new(options, options.Redis is null ? await RedisServer.StartAsync() : null, stop);

    /// <summary>The longer of the two lengths, unless the run is to be quick.</summary>
    public TimeSpan Turn(double seconds, double quickSeconds) => TimeSpan.FromSeconds(Options.Quick ? quickSeconds : seconds);

    public Task<RedisClient> ConnectAsync() => RedisClient.OpenAsync(Endpoint);

    /// <summary>Starts processes of this program, each with a connection and a provider of its own.</summary>
    public async Task<WorkerPool> StartWorkersAsync(int processes, string? endpoint = null, IReadOnlyList<string>? quorum = null)
    {
        var pool = await WorkerPool.StartAsync(processes, new ConnectRequest(endpoint ?? Endpoint, KeyPrefix, quorum), Stop);
        lock (_pools)
            _pools.Add(pool);
        return pool;
    }

    /// <summary>Gives a new connection and provider to the processes that last as long as the run, and so stay warm. The run ends them.</summary>
    public async Task<WorkerPool> ConnectSharedWorkersAsync(string endpoint)
    {
        if (_shared is null)
            return _shared = await StartWorkersAsync(SharedProcesses, endpoint);

        await _shared.AskAllAsync<DoneReply>(_ => new ConnectRequest(endpoint, KeyPrefix));
        return _shared;
    }

    /// <summary>How long the JIT compilers of this process and its living workers have worked.</summary>
    public async Task<TimeSpan> ReadCompilationTimeAsync()
    {
        var replies = await Task.WhenAll(_pools.Where(pool => !pool.IsDisposed).Select(pool => pool.AskAllAsync<NumberReply>(_ => new CompilationTimeRequest())));
        return JitInfo.GetCompilationTime() + TimeSpan.FromSeconds(replies.SelectMany(pool => pool).Sum(reply => reply.Value));
    }

    public async ValueTask DisposeAsync()
    {
        if (_shared is not null)
            await _shared.DisposeAsync();
        Network?.Dispose();
        if (_ownServer is not null)
        {
            await _ownServer.DisposeAsync();
            return;
        }

        // All that a run leaves on a server which is not its own: locks are released, and queues end by their TTL.
        await using var redis = await ConnectAsync();
        await redis.Database.KeyDeleteAsync([$"{KeyPrefix}:token", $"{KeyPrefix}:raw:token"]);
    }
}
