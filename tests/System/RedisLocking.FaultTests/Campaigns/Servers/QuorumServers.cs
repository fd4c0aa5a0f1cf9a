using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>Runs five independent servers. Each worker has a separate proxy for each server.</summary>
internal sealed class QuorumServers : CampaignServers
{
    private readonly RedisServer[] _servers;

    private QuorumServers(RedisServer[] servers) => _servers = servers;

    public override IReadOnlyList<RedisServer> All => _servers;

    public override IReadOnlyList<CampaignFault> Faults { get; } =
        [.. FaultSets.SingleServerFaults, RestartedServer.WithoutData, MinorityDown.Stopped, MinorityDown.Killed];

    public override bool HasRestartHoldOff => true;

    public override TimeSpan GetMaxTokenLead(TimeSpan holdOff) => base.GetMaxTokenLead(holdOff) + (holdOff / 2);

    public static async Task<CampaignServers> StartAsync()
    {
        var started = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RedisServer.StartAsync()));
        var servers = new QuorumServers(started);

        // Initialize the empty servers, so that the workers don't treat them as servers that have lost their data.
        await using var initializer = new RedisQuorumLockProvider(new RedisLockOptions
        {
            Quorum = [.. servers._servers.Select(server => server.ConnectionString)],
            OperationDeadline = TestTimeouts.ServerCall,
        });
        await initializer.InitializeAsync();
        return servers;
    }

    public override WorkerAccess Connect()
    {
        TcpProxy[] networks = [.. _servers.Select(server => TcpProxy.Start(server.Port))];
        return new WorkerAccess(
            string.Join(';', networks.Select(network => network.Endpoint)), TrustedCertificateHash: null, networks)
        {
            SetsRestartHoldOff = true,
        };
    }

    public override Task<IReadOnlyList<RedisServer>> GetPrimariesAsync() => Task.FromResult(All);

    public override Task<RedisServer> GetPrimaryAsync(string key) => Task.FromResult(_servers[0]);

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }
}
