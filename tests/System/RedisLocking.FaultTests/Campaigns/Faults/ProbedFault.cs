using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Represents a worker fault that could leave orphaned locks. During the fault, the worker acquires and releases uncontended probe locks with a long
/// TTL. Those locks must be gone from Redis before the next fault, which could delete them or kill the worker.
/// </summary>
internal abstract class ProbedFault : CampaignFault
{
    private static readonly TimeSpan AcquireTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public sealed override bool AllowsClosing => false;

    public sealed override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var prefix = ProbeLocks.NewPrefix(random);

        // Skip probes on topologies without proxies. They have replicas, so a failover can lose a release and leave the lock held for its TTL.
        var usesProbes = worker.Access.Networks.Count > 0;
        if (usesProbes)
            await worker.SendAsync($"probe {prefix}");
        await InjectIntoAsync(worker, random);
        await worker.SendAsync("heal");
        if (usesProbes)
            await ProbeLocks.WaitForReleaseOrRecordStuckAsync(environment, worker, prefix);
        return worker.Name;
    }

    /// <summary>Injects the fault and then restores the network. The caller restores the worker afterward.</summary>
    protected abstract Task InjectIntoAsync(CampaignWorker worker, Random random);

    /// <summary>Makes the worker hold its leases until they're lost, and waits briefly for it to acquire one.</summary>
    protected static async Task KeepLeasesAsync(CampaignWorker worker)
    {
        await worker.SendAsync("stay");
        var started = Clock.Now;
        do
            await Task.Delay(PollInterval);
        while (!worker.IsHolding && Clock.Now - started < AcquireTimeout);
    }

    /// <summary>Holds all of the worker's requests, to every server of a quorum, so that its leases are lost.</summary>
    protected static async Task PartitionAsync(CampaignWorker worker, TimeSpan length)
    {
        foreach (var network in worker.Access.Networks)
            network.HoldRequests();
        await Task.Delay(length);
        foreach (var network in worker.Access.Networks)
            network.PassRequests();
    }

    /// <summary>Returns the worker's open connections. For a quorum, returns the connections to either a minority or all of the servers.</summary>
    protected static List<OpenConnection> PickConnections(CampaignWorker worker, Random random)
    {
        var networks = random.Next(2) == 0 ? worker.Access.Networks : worker.Access.PickMinority(random);
        return [.. networks.SelectMany(network => network.GetOpenConnections())];
    }
}
