using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>A worker's open connections go silent without an error, while new ones work. A provider then replaces its own client.</summary>
internal sealed class SilentConnections : ProbedFault
{
    private readonly bool _requestsArrive;

    private SilentConnections(bool requestsArrive) => _requestsArrive = requestsArrive;

    public static SilentConnections BothWays { get; } = new(requestsArrive: false);

    /// <summary>Redis runs the calls, and the worker does not learn of it.</summary>
    public static SilentConnections ToWorker { get; } = new(requestsArrive: true);

    public override string Name => _requestsArrive ? "silent connections to a worker" : "silent connections both ways";

    protected override async Task HappenToAsync(CampaignWorker worker, Random random)
    {
        if (random.Next(2) == 0)
            await KeepLeasesAsync(worker);
        var connections = ConnectionsOf(worker, random);
        connections.ForEach(connection => connection.HoldReplies());
        if (!_requestsArrive)
            connections.ForEach(connection => connection.HoldRequests());

        // The first call fails after 2 s. The client is replaced 2 s later, and closed after another second.
        await Task.Delay(Between(random, 5500, 7000));
        connections.ForEach(connection => connection.Drop());
    }
}
