using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// A fault of one worker that could leave locks without a holder. Meanwhile the worker probes: it takes and releases locks with a long TTL that
/// no other caller wants. They must be gone from Redis before the next fault, which could delete them or kill the worker.
/// </summary>
internal abstract class ProbedFault : CampaignFault
{
    private static readonly TimeSpan ToGetALock = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(100);

    public sealed override bool AllowsClosing => false;

    public sealed override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var worker = arena.Workers[random.Next(arena.Workers.Count)];
        var prefix = ProbeLocks.NewPrefix(random);

        // The topologies without proxies have replicas. There a failover may lose a release, which keeps the lock for its TTL.
        var probes = worker.Access.Networks.Count > 0;
        if (probes)
            await worker.TellAsync($"probe {prefix}");
        await HappenToAsync(worker, random);
        await worker.TellAsync("heal");
        if (probes)
            await ProbeLocks.FindStuckAsync(arena, worker, prefix);
        return worker.Name;
    }

    /// <summary>Plays the fault and heals the network. The worker is healed afterwards.</summary>
    protected abstract Task HappenToAsync(CampaignWorker worker, Random random);

    /// <summary>Tells the worker to keep its leases, and gives it a moment to get one.</summary>
    protected static async Task KeepLeasesAsync(CampaignWorker worker)
    {
        await worker.TellAsync("stay");
        var began = Clock.Now;
        do
            await Task.Delay(BetweenLooks);
        while (!worker.Holds && Clock.Now - began < ToGetALock);
    }

    /// <summary>Holds back all requests of the worker, also those to a whole quorum, so that its leases are lost.</summary>
    protected static async Task PartitionAsync(CampaignWorker worker, TimeSpan length)
    {
        foreach (var network in worker.Access.Networks)
            network.HoldRequests();
        await Task.Delay(length);
        foreach (var network in worker.Access.Networks)
            network.PassRequests();
    }

    /// <summary>The worker's open connections. Of a quorum, those to a minority or to all servers.</summary>
    protected static List<OpenConnection> ConnectionsOf(CampaignWorker worker, Random random) =>
        [.. (random.Next(2) == 0 ? worker.Access.Networks : worker.Access.SomeNetworks(random)).SelectMany(network => network.OpenConnections())];
}
