using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Runs a primary and its replica behind one endpoint, like the DNS name of a managed service.</summary>
public sealed class SingleEndpointRedis : IAsyncDisposable
{
    /// <summary>The key that is written to check whether the replica is in sync.</summary>
    public const string ReplicatedKey = "written-before-the-wait";

    private static readonly RedisServerOptions Options = new() { ExtraArguments = ["--repl-diskless-sync-delay", "0"] };

    private SingleEndpointRedis(RedisServer primary, RedisServer replica)
    {
        InitialPrimary = primary;
        InitialReplica = replica;
        Proxy = TcpProxy.Start(primary.Port);
    }

    /// <summary>Gets the server that is initially the primary.</summary>
    public RedisServer InitialPrimary { get; }

    /// <summary>Gets the server that is initially the replica.</summary>
    public RedisServer InitialReplica { get; }

    /// <summary>Gets the proxy that simulates the DNS name. It initially points to <see cref="InitialPrimary"/>.</summary>
    public TcpProxy Proxy { get; }

    /// <summary>Starts both servers and waits until the replica is in sync.</summary>
    public static async Task<SingleEndpointRedis> StartAsync()
    {
        var primary = await RedisServer.StartAsync(Options);
        var replica = await RedisServer.StartAsync(Options);
        var redis = new SingleEndpointRedis(primary, replica);
        await FollowAsync(redis.InitialReplica, redis.InitialPrimary);
        return redis;
    }

    /// <summary>Swaps the server roles without losing writes, and then redirects the endpoint. Open connections remain on the previous primary.</summary>
    public async Task FailoverAsync()
    {
        await SwapRolesAsync();
        Proxy.ServerPort = InitialReplica.Port;
    }

    /// <summary>Swaps the server roles without redirecting the endpoint.</summary>
    public async Task SwapRolesAsync()
    {
        await WaitUntilReplicatedAsync(InitialPrimary);
        await InitialReplica.CliAsync("REPLICAOF", "NO", "ONE");
        await FollowAsync(InitialPrimary, InitialReplica);
    }

    /// <summary>Fails over, and then stops replication to the previous primary, which continues to serve stale reads.</summary>
    public async Task FailoverWithStaleReplicaAsync()
    {
        await FailoverAsync();
        await InitialPrimary.CliAsync("CONFIG", "SET", "masterauth", "wrong-password");
        await InitialReplica.CliAsync("CLIENT", "KILL", "TYPE", "replica");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Proxy.DisposeAsync();
        await InitialPrimary.DisposeAsync();
        await InitialReplica.DisposeAsync();
    }

    /// <summary>Makes one server a replica of the other, and waits until it has all writes.</summary>
    public static async Task FollowAsync(RedisServer replica, RedisServer primary)
    {
        await replica.CliAsync("REPLICAOF", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture));
        await WaitUntilReplicatedAsync(primary);
    }

    private static Task WaitUntilReplicatedAsync(RedisServer primary) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var connection = await primary.ConnectAsync();
            await connection.SendAsync("SET", ReplicatedKey, "1");
            return (await connection.SendAsync("WAIT", "1", "100")).Number == 1;
        },
        "the replica has all writes");
}
