namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Temporarily lowers <c>maxmemory</c> below the memory usage of the servers.</summary>
internal sealed class FullMemory : CampaignFault
{
    public override string Name => "maxmemory";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var length = RandomDuration(random, 200, 2500);
        await SetMaxMemoryAsync(environment, "100kb");
        await Task.Delay(length);
        await SetMaxMemoryAsync(environment, "0");
        return "redis";
    }

    // Sets the limit on every primary. The fault uses a limit that even an idle server exceeds.
    private static async Task SetMaxMemoryAsync(CampaignEnvironment environment, string limit)
    {
        foreach (var primary in await environment.Servers.GetPrimariesAsync())
            await primary.CliAsync("CONFIG", "SET", "maxmemory", limit);
    }
}
