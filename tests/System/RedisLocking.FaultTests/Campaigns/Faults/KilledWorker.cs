namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Kills a worker at an arbitrary point and starts a replacement.</summary>
internal sealed class KilledWorker : CampaignFault
{
    public override string Name => "killed worker";

    public override Task<string> HappenAsync(Arena arena, Random random) => arena.ReplaceAsync(random.Next(arena.Workers.Count));
}
