using RedisLocking.Benchmarks.Harness;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Runs private Redis servers that can be made unavailable without losing data.</summary>
internal abstract class FaultyRedis(IAsyncDisposable servers, string connectionString) : IAsyncDisposable
{
    public string ConnectionString => connectionString;

    /// <summary>Gets the expected duration of <see cref="RestoreAsync"/>, which is part of the downtime.</summary>
    public virtual TimeSpan RestoreDuration => TimeSpan.Zero;

    public static async Task<FaultyRedis> StartAsync(Fault fault) => fault switch
    {
        Fault.Restart => new Restart(await RedisServer.StartAsync()),
        Fault.Pause => new Pause(await RedisServer.StartAsync()),
        Fault.Failover => new Failover(await SingleEndpointRedis.StartAsync()),
        Fault.Shard => new ShardRestart(await RedisCluster.StartAsync(ShardRestart.Shards, withReplicas: false, ShardRestart.DefaultNodeTimeout)),
        _ => throw new ArgumentOutOfRangeException(nameof(fault)),
    };

    public abstract Task InterruptAsync();

    /// <summary>Reverses the fault, and waits until Redis accepts commands.</summary>
    public abstract Task RestoreAsync();

    /// <summary>Returns the requests whose keys are on a server that remained available.</summary>
    public virtual Task<Arrival[]> FindUnaffectedAsync(IEnumerable<Arrival> requests) => Task.FromResult<Arrival[]>([]);

    public ValueTask DisposeAsync() => servers.DisposeAsync();

    // SHUTDOWN waits for the replicas to catch up, and SAVE writes the snapshot that a restarted server loads.
    private static async Task ShutDownAsync(RedisServer server)
    {
        try
        {
            await server.CliAsync("SHUTDOWN", "SAVE");
        }
        catch (IOException)
        {
            // If the command succeeds, Redis closes the connection without a reply.
        }
    }

    private sealed class Restart(RedisServer server) : FaultyRedis(server, server.ConnectionString)
    {
        public override Task InterruptAsync() => ShutDownAsync(server);

        public override Task RestoreAsync() => server.RestartAsync();
    }

    private sealed class Pause(RedisServer server) : FaultyRedis(server, server.ConnectionString)
    {
        public override Task InterruptAsync() => Task.Run(server.Pause);

        public override Task RestoreAsync() => Task.Run(server.Resume);
    }

    private sealed class Failover(SingleEndpointRedis redis) : FaultyRedis(redis, redis.Proxy.Endpoint)
    {
        public override Task InterruptAsync() => ShutDownAsync(redis.InitialPrimary);

        public override async Task RestoreAsync()
        {
            await redis.InitialReplica.CliAsync("REPLICAOF", "NO", "ONE");
            redis.Proxy.ServerPort = redis.InitialReplica.Port;
        }
    }

    // Restarts the first node, which serves the lowest slots.
    private sealed class ShardRestart(RedisCluster cluster) : FaultyRedis(cluster, cluster.ConnectionString)
    {
        public const int Shards = 3;
        public static readonly TimeSpan DefaultNodeTimeout = TimeSpan.FromSeconds(15);

        // A restarted primary returns CLUSTERDOWN for its first two seconds.
        public override TimeSpan RestoreDuration => TimeSpan.FromSeconds(2);

        public override Task InterruptAsync() => ShutDownAsync(cluster.Nodes[0]);

        public override async Task RestoreAsync()
        {
            await cluster.Nodes[0].RestartAsync();
            await cluster.WaitUntilHealthyAsync();
        }

        public override async Task<Arrival[]> FindUnaffectedAsync(IEnumerable<Arrival> requests)
        {
            await using var redis = await RedisClient.OpenAsync(ConnectionString);
            return [.. requests.Where(request => redis.Connection.HashSlot(OutageApp.GetOrderName(request.Id)) >= RedisCluster.Slots / Shards)];
        }
    }
}
