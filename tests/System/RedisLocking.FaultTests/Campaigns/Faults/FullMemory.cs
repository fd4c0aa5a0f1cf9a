namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Temporarily lowers <c>maxmemory</c> below the memory usage of the servers.</summary>
internal sealed class FullMemory : CampaignFault
{
    public override string Name => "maxmemory";

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var length = Between(random, 200, 2500);
        await SetAsync(arena, "100kb");
        await Task.Delay(length);
        await SetAsync(arena, "0");
        return "redis";
    }

    // Sets the limit on every primary. The fault uses a limit that even an idle server exceeds.
    private static async Task SetAsync(Arena arena, string limit)
    {
        foreach (var primary in await arena.Servers.PrimariesAsync())
            await primary.CliAsync("CONFIG", "SET", "maxmemory", limit);
    }
}
