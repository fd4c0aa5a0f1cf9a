namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Deletes the fencing token counters, or first replaces them temporarily with a non-numeric value.</summary>
internal sealed class CorruptedCounter : CampaignFault
{
    private readonly bool _isGarbage;

    private CorruptedCounter(bool isGarbage) => _isGarbage = isGarbage;

    public static CorruptedCounter Deleted { get; } = new(isGarbage: false);

    public static CorruptedCounter Garbage { get; } = new(isGarbage: true);

    public override string Name => _isGarbage ? "garbage in the counter" : "DEL of the counter";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var length = RandomDuration(random, 100, 600);
        var keys = await environment.Servers.GetKeysAsync();
        var counterKeys = keys.Where(key => key.StartsWith("locks:token", StringComparison.Ordinal)).ToList();
        if (_isGarbage)
        {
            foreach (var counterKey in counterKeys)
            {
                var primary = await environment.Servers.GetPrimaryAsync(counterKey);
                await primary.CliAsync("SET", counterKey, "not a number");
            }

            await Task.Delay(length);
        }

        foreach (var counterKey in counterKeys)
        {
            var primary = await environment.Servers.GetPrimaryAsync(counterKey);
            await primary.CliAsync("DEL", counterKey);
        }

        return "redis";
    }
}
