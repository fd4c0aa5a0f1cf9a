namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Makes a worker hold hundreds of leases with different TTLs. Nothing fails, so no lease can be lost.</summary>
internal sealed class ManyTtls(string name) : CampaignFault
{
    public static ManyTtls OnSlowNetwork { get; } = new("many TTLs on a slow network");

    /// <summary>Gets the variant for workers without proxies, whose replies can't be delayed.</summary>
    public static ManyTtls OnFastNetwork { get; } = new("many TTLs");

    public override string Name => name;

    public override bool AllowsClosing => false;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var prefix = ProbeLocks.NewPrefix(random);
        worker.Access.DelayReplies(RandomDuration(random, 35, 55));
        await worker.SendAsync($"ttls {prefix}");
        await ProbeLocks.WaitForReleaseOrRecordStuckAsync(environment, worker, prefix);
        worker.Access.DelayReplies(TimeSpan.Zero);
        return worker.Name;
    }
}
