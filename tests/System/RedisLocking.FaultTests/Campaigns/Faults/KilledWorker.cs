namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Kills a worker at an arbitrary point and starts a replacement.</summary>
internal sealed class KilledWorker : CampaignFault
{
    public override string Name => "killed worker";

    public override Task<string> InjectAsync(CampaignEnvironment environment, Random random) =>
        environment.ReplaceAsync(random.Next(environment.Workers.Count));
}
