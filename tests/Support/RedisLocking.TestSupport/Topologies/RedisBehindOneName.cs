using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>A primary and its replica behind one name, as most managed services offer them.</summary>
public sealed class RedisBehindOneName : IAsyncDisposable
{
    /// <summary>The key that is written to find out whether the replica follows.</summary>
    public const string ReplicatedKey = "written-before-the-wait";

    private static readonly RedisServerOptions Options = new() { ExtraArguments = ["--repl-diskless-sync-delay", "0"] };

    private RedisBehindOneName(RedisServer former, RedisServer next) => (Former, Next, Name) = (former, next, TcpProxy.Start(former.Port));

    /// <summary>The primary at the start.</summary>
    public RedisServer Former { get; }

    /// <summary>The replica at the start.</summary>
    public RedisServer Next { get; }

    /// <summary>The name, which leads to <see cref="Former"/> at the start.</summary>
    public TcpProxy Name { get; }

    /// <summary>Starts both servers; the replica follows when this returns.</summary>
    public static async Task<RedisBehindOneName> StartAsync()
    {
        var redis = new RedisBehindOneName(await RedisServer.StartAsync(Options), await RedisServer.StartAsync(Options));
        await FollowAsync(redis.Next, redis.Former);
        return redis;
    }

    /// <summary>Lets both servers change their roles without losing a write, and then moves the name. Open connections stay with the former primary.</summary>
    public async Task FailoverAsync()
    {
        await SwapRolesAsync();
        Name.ServerPort = Next.Port;
    }

    /// <summary>Same, but the name stays.</summary>
    public async Task SwapRolesAsync()
    {
        await UntilReplicatedAsync(Former);
        await Next.CliAsync("REPLICAOF", "NO", "ONE");
        await FollowAsync(Former, Next);
    }

    /// <summary>Makes the former primary a replica that gets no more changes, and moves the name. It still answers reads.</summary>
    public async Task LeaveFormerBehindAsync()
    {
        await FailoverAsync();
        await Former.CliAsync("CONFIG", "SET", "masterauth", "refused");
        await Next.CliAsync("CLIENT", "KILL", "TYPE", "replica");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Name.DisposeAsync();
        await Former.DisposeAsync();
        await Next.DisposeAsync();
    }

    /// <summary>Makes one server the replica of the other. It has all writes when this returns.</summary>
    public static async Task FollowAsync(RedisServer replica, RedisServer primary)
    {
        await replica.CliAsync("REPLICAOF", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture));
        await UntilReplicatedAsync(primary);
    }

    private static Task UntilReplicatedAsync(RedisServer primary) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var connection = await primary.ConnectAsync();
            await connection.SendAsync("SET", ReplicatedKey, "1");
            return (await connection.SendAsync("WAIT", "1", "100")).Number == 1;
        },
        "the replica has all writes");
}
