using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Makes a worker's open connections unresponsive without an error, while new connections work. The provider then replaces its library-managed
/// client.
/// </summary>
internal sealed class SilentConnections : ProbedFault
{
    private readonly bool _requestsArrive;

    private SilentConnections(bool requestsArrive) => _requestsArrive = requestsArrive;

    public static SilentConnections BothWays { get; } = new(requestsArrive: false);

    /// <summary>Gets the variant in which Redis runs the calls, but the worker receives no replies.</summary>
    public static SilentConnections ToWorker { get; } = new(requestsArrive: true);

    public override string Name => _requestsArrive ? "silent connections to a worker" : "silent connections both ways";

    protected override async Task InjectIntoAsync(CampaignWorker worker, Random random)
    {
        if (random.Next(2) == 0)
            await KeepLeasesAsync(worker);
        var connections = PickConnections(worker, random);
        foreach (var connection in connections)
            connection.HoldReplies();
        if (!_requestsArrive)
        {
            foreach (var connection in connections)
                connection.HoldRequests();
        }

        // The first call fails after 2 s. The client is replaced 2 s later, and closed after another second.
        await Task.Delay(RandomDuration(random, 5500, 7000));
        foreach (var connection in connections)
            connection.Drop();
    }
}
