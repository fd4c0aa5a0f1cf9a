using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents the Redis servers of one topology, and injects a fault into them.</summary>
internal abstract class Deployment : IAsyncDisposable
{
    private const int ResetCount = 3;

    /// <summary>Gets the connection string, or one for each server of a quorum.</summary>
    public abstract IReadOnlyList<string> ConnectionStrings { get; }

    /// <summary>Gets the servers that store data.</summary>
    protected abstract IReadOnlyList<RedisServer> Servers { get; }

    /// <summary>Gets the primary that fails.</summary>
    public virtual RedisServer FailingServer => Servers[0];

    /// <summary>Injects a fault for up to about the specified time, and waits until the deployment is available again.</summary>
    public Task InjectAsync(ServerFault fault, TimeSpan duration) => fault switch
    {
        ServerFault.Reset => ResetAsync(duration),
        ServerFault.Restart => RestartAsync(duration),
        ServerFault.Pause => PauseAsync(duration),
        ServerFault.PlannedFailover => SwapRolesAsync(duration),
        ServerFault.SilentFailover => FailOverSilentlyAsync(duration),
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

    public async Task AssertNoLockRemainsAsync()
    {
        List<string> keys = [];
        var cleanup = Eventually.BecomesTrueAsync(
            async () =>
            {
                keys = await GetLockKeysAsync();
                return keys.Count == 0;
            },
            "no server has a lock");
        try
        {
            await cleanup;
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{keys.Count} released locks remain, such as {keys.FirstOrDefault()}.");
        }
    }

    public abstract ValueTask DisposeAsync();

    protected static async Task PauseAsync(RedisServer server, TimeSpan duration)
    {
        server.Pause();
        await Task.Delay(duration);
        server.Resume();
    }

    protected virtual Task PauseAsync(TimeSpan duration) => PauseAsync(FailingServer, duration);

    protected abstract Task SwapRolesAsync(TimeSpan duration);

    protected abstract Task FailOverSilentlyAsync(TimeSpan duration);

    private async Task ResetAsync(TimeSpan duration)
    {
        for (var reset = 0; reset < ResetCount; reset++)
        {
            await FailingServer.CliAsync("CLIENT", "KILL", "TYPE", "normal");
            await FailingServer.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
            await Task.Delay(duration / ResetCount);
        }
    }

    private async Task RestartAsync(TimeSpan duration)
    {
        // A Cluster primary rejects commands for this time after it has started.
        var clusterRejoinDelay = TimeSpan.FromSeconds(2);
        var downtime = Task.Delay(duration - clusterRejoinDelay);

        // The server closes the connection instead of replying.
        await Should.ThrowAsync<IOException>(() => FailingServer.CliAsync("SHUTDOWN", "SAVE", "NOW"));
        await downtime;
        await FailingServer.RestartAsync();
    }
}
