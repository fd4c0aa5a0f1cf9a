namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Pauses a server. Connections remain open, but receive no replies.</summary>
/// <param name="maxDuration">The maximum duration. On topologies with replicas, it must be too short to trigger a failover.</param>
internal sealed class PausedServer(TimeSpan maxDuration) : CampaignFault
{
    public override string Name => "stopped server";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var serverChoice = random.Next();
        var length = RandomDuration(random, 100, (int)maxDuration.TotalMilliseconds);
        var primaries = await environment.Servers.GetPrimariesAsync();
        var server = primaries[serverChoice % primaries.Count];
        server.Pause();
        await Task.Delay(length);
        server.Resume();
        return server.Endpoint;
    }
}
