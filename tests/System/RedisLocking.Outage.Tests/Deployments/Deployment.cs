using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents the Redis servers of one topology, and injects a fault into them.</summary>
internal abstract class Deployment : IAsyncDisposable
{
    /// <summary>The duration of a fault. The guarantee covers 10 seconds, which must include the startup of a server.</summary>
    public static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(9);

    private const int ResetCount = 3;

    /// <summary>Gets the connection string, or one for each server of a quorum.</summary>
    public abstract IReadOnlyList<string> ConnectionStrings { get; }

    /// <summary>Gets the servers that store data. The first one is a primary, and is the one that fails.</summary>
    protected abstract IReadOnlyList<RedisServer> Servers { get; }

    protected RedisServer FailingServer => Servers[0];

    /// <summary>Injects a fault, and waits until the deployment is available again.</summary>
    public Task InjectAsync(ServerFault fault) => fault switch
    {
        ServerFault.Reset => ResetAsync(),
        ServerFault.Restart => RestartAsync(),
        ServerFault.Pause => PauseAsync(),
        ServerFault.PlannedFailover => SwapRolesAsync(),
        ServerFault.SilentFailover => FailOverSilentlyAsync(),
        _ => throw new UnreachableException(),
    };

    /// <summary>Waits until the replicas of the failing server have all of its writes, because the guarantee assumes that no data is lost.</summary>
    public async Task WaitForReplicasAsync()
    {
        var replication = RedisInfo.ParseFields(await FailingServer.CliAsync("INFO", "replication"));
        var replicaCount = replication["connected_slaves"];

        // WAIT applies to the position in the replication stream after the previous command of its connection.
        await using var connection = await FailingServer.ConnectAsync();
        await connection.SendAsync("PUBLISH", "replication-barrier", "");
        await connection.SendAsync("WAIT", replicaCount, "0");
    }

    /// <summary>Returns the keys of the locks that any responsive server has.</summary>
    public async Task<List<string>> GetLockKeysAsync()
    {
        List<string> keys = [];
        foreach (var server in Servers.Where(server => server.CanRespond))
        {
            var reply = await server.QueryAsync("KEYS", "locks:{*}");
            keys.AddRange(reply.Texts.OfType<string>());
        }

        return keys;
    }

    public abstract ValueTask DisposeAsync();

    protected static async Task PauseAsync(RedisServer server)
    {
        server.Pause();
        await Task.Delay(FaultDuration);
        server.Resume();
    }

    protected virtual Task PauseAsync() => PauseAsync(FailingServer);

    protected abstract Task SwapRolesAsync();

    protected abstract Task FailOverSilentlyAsync();

    private async Task ResetAsync()
    {
        for (var reset = 0; reset < ResetCount; reset++)
        {
            await FailingServer.CliAsync("CLIENT", "KILL", "TYPE", "normal");
            await FailingServer.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
            await Task.Delay(FaultDuration / ResetCount);
        }
    }

    private async Task RestartAsync()
    {
        // A Cluster primary rejects commands for this time after it has started.
        var clusterRejoinDelay = TimeSpan.FromSeconds(2);
        var downtime = Task.Delay(FaultDuration - clusterRejoinDelay);

        // The server closes the connection instead of replying.
        await Should.ThrowAsync<IOException>(() => FailingServer.CliAsync("SHUTDOWN", "SAVE", "NOW"));
        await downtime;
        await FailingServer.RestartAsync();
    }
}
