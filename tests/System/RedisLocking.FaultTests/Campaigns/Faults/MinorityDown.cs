namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Temporarily pauses the largest possible minority of a quorum, or kills and restarts those servers without their data.</summary>
internal sealed class MinorityDown : CampaignFault
{
    private readonly bool _killsServers;

    private MinorityDown(bool killsServers) => _killsServers = killsServers;

    public static MinorityDown Stopped { get; } = new(killsServers: false);

    public static MinorityDown Killed { get; } = new(killsServers: true);

    public override string Name => _killsServers ? "minority restarted without its data" : "minority stopped";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var length = RandomDuration(random, 100, 3000);
        var servers = environment.Servers.All.ToArray();
        random.Shuffle(servers);
        var minoritySize = (servers.Length - 1) / 2;
        var minority = servers[..minoritySize];
        foreach (var server in minority)
        {
            if (_killsServers)
                await server.KillAsync();
            else
                server.Pause();
        }

        await Task.Delay(length);
        foreach (var server in minority)
        {
            if (_killsServers)
                await server.RestartAsync();
            else
                server.Resume();
        }

        return string.Join(", ", minority.Select(server => server.Endpoint));
    }
}
