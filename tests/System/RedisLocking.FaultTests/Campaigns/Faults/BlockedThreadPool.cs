namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Blocks every thread pool thread of a worker for less or more than the TTL. The worker must either retain its leases or cancel their <c>Lost</c>
/// tokens in time.
/// </summary>
internal sealed class BlockedThreadPool : CampaignFault
{
    public override string Name => "blocked thread pool";

    public override bool StallsProcess => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var length = RandomDuration(random, 200, 4000);
        await worker.StarveAsync(length);
        await Task.Delay(length);
        return worker.Name;
    }
}
