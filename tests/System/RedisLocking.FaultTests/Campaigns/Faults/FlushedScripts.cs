namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Flushes the script cache on every primary.</summary>
internal sealed class FlushedScripts : CampaignFault
{
    public override string Name => "SCRIPT FLUSH";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        foreach (var primary in await environment.Servers.GetPrimariesAsync())
            await primary.CliAsync("SCRIPT", "FLUSH");
        return "redis";
    }
}
