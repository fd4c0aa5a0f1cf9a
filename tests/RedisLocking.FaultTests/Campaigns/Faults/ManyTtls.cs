namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>A worker holds hundreds of leases, each with its own TTL, while replies take long. Nothing fails, so no lease may be lost.</summary>
internal sealed class ManyTtlsOnSlowNetwork : CampaignFault
{
    public override string Name => "many TTLs on a slow network";

    public override bool AllowsClosing => false;

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var (worker, prefix) = (arena.Workers[random.Next(arena.Workers.Count)], ProbeLocks.NewPrefix(random));
        worker.Access.DelayReplies(Between(random, 35, 55));
        await worker.TellAsync($"ttls {prefix}");
        await ProbeLocks.FindStuckAsync(arena, worker, prefix);
        worker.Access.DelayReplies(TimeSpan.Zero);
        return worker.Name;
    }
}
