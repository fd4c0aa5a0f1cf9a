namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Pauses a server. Connections remain open, but receive no replies.</summary>
/// <param name="longest">The maximum duration. On topologies with replicas, it must be too short to trigger a failover.</param>
internal sealed class PausedServer(TimeSpan longest) : CampaignFault
{
    public override string Name => "stopped server";

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var one = random.Next();
        var length = Between(random, 100, (int)longest.TotalMilliseconds);
        var primaries = await arena.Servers.PrimariesAsync();
        var server = primaries[one % primaries.Count];
        server.Pause();
        await Task.Delay(length);
        server.Resume();
        return server.Endpoint;
    }
}
