using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents a Cluster of three primaries with one replica each.</summary>
/// <param name="cluster">The servers.</param>
/// <param name="listsReplicas">Whether the connection string includes the replicas.</param>
internal sealed class ClusterDeployment(RedisCluster cluster, bool listsReplicas) : Deployment
{
    private const int PrimaryCount = 3;

    public override IReadOnlyList<string> ConnectionStrings =>
        [listsReplicas ? cluster.ConnectionString : string.Join(',', Servers.Take(PrimaryCount).Select(node => node.Endpoint))];

    protected override IReadOnlyList<RedisServer> Servers => cluster.Nodes;

    public override RedisServer FailingServer => Servers[PrimaryCount - 1];

    public override ValueTask DisposeAsync() => cluster.DisposeAsync();

    protected override Task SwapRolesAsync(TimeSpan duration) => cluster.SwitchOverAsync(FailingServer);

    protected override async Task FailOverSilentlyAsync(TimeSpan duration)
    {
        FailingServer.Pause();

        // The nodes then need about three more seconds to agree on the failure and to promote the replica.
        await Task.Delay(duration - TimeSpan.FromSeconds(3));
        await cluster.WaitForFailoverAsync(replica: Servers[^1]);
    }
}
