namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Deletes all keys, including the fencing token counters.</summary>
internal sealed class FlushedData : CampaignFault
{
    public override string Name => "FLUSHALL";

    public override string OverlapReason => "the key is deleted";

    public override bool LosesData => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        foreach (var primary in await environment.Servers.GetPrimariesAsync())
            await primary.CliAsync("FLUSHALL");
        return "redis";
    }
}
