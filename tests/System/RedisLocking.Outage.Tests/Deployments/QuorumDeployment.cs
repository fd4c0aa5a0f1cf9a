using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents a quorum of three independent servers.</summary>
internal sealed class QuorumDeployment(RedisServer[] servers) : Deployment
{
    public override IReadOnlyList<string> ConnectionStrings => [.. servers.Select(server => server.Endpoint)];

    protected override IReadOnlyList<RedisServer> Servers => servers;

    public static async Task<QuorumDeployment> StartAsync()
    {
        var deployment = new QuorumDeployment(await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RedisServer.StartAsync())));
        var options = new RedisLockOptions { Quorum = [.. deployment.ConnectionStrings], OperationDeadline = TestTimeouts.ServerCall };
        await using var locks = new RedisQuorumLockProvider(options);
        await locks.InitializeAsync();
        return deployment;
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in servers)
            await server.DisposeAsync();
    }

    // Only the failure of a majority makes a quorum unavailable.
    protected override Task PauseAsync(TimeSpan duration) => Task.WhenAll(PauseAsync(servers[0], duration), PauseAsync(servers[1], duration));

    protected override Task SwapRolesAsync(TimeSpan duration) => throw new InvalidOperationException("A quorum has no replicas.");

    // The other two servers take over. The silent one returns, and must then not keep any released lock.
    protected override Task FailOverSilentlyAsync(TimeSpan duration) => PauseAsync(FailingServer, duration);
}
