using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Disconnects a worker while requests are in flight. Redis receives those requests after it has replied to later ones.</summary>
internal sealed class LatePacketsAfterCut : ProbedFault
{
    public override string Name => "late packets after a cut";

    protected override async Task InjectIntoAsync(CampaignWorker worker, Random random)
    {
        var connections = PickConnections(worker, random);
        foreach (var connection in connections)
            connection.HoldRequests();

        await Task.Delay(RandomDuration(random, 100, 700));
        foreach (var connection in connections)
            connection.CutClient();

        await Task.Delay(RandomDuration(random, 200, 2500));
        foreach (var connection in connections)
            connection.PassRequests();
    }
}

/// <summary>
/// Delays the requests of one connection at a time while the worker's other connections work, so the two copies of a hedged renewal arrive far apart.
/// A partition follows, because a lease that a late copy has shortened is a problem only if it isn't renewed.
/// </summary>
internal sealed class LatePacketsOnOneConnection : ProbedFault
{
    private const int Rounds = 3;

    // The spare client resends a renewal that has no reply after 50 ms.
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(70);

    public override string Name => "late packets on one connection";

    protected override async Task InjectIntoAsync(CampaignWorker worker, Random random)
    {
        var networks = worker.Access.Networks.ToList();

        // Successive rounds delay successive connections, starting at a random one.
        var firstIndex = random.Next(100);
        if (random.Next(2) == 0)
            await KeepLeasesAsync(worker);
        worker.Access.DelayReplies(Delay);
        foreach (var index in Enumerable.Range(firstIndex, Rounds))
        {
            var delayedConnections = networks
                .Select(network => network.GetOpenConnections())
                .Where(open => open.Count > 0)
                .Select(open => open[index % open.Count])
                .ToList();
            foreach (var connection in delayedConnections)
                connection.HoldRequests();

            await Task.Delay(RandomDuration(random, 300, 1100));
            foreach (var connection in delayedConnections)
                connection.PassRequests();
        }

        worker.Access.DelayReplies(TimeSpan.Zero);
        await Task.Delay(Delay);
        await PartitionAsync(worker, RandomDuration(random, 1000, 2000));
    }
}
