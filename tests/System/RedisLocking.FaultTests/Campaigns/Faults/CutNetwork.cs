using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Holds a worker's requests or replies, and then either delivers them or drops the connections.</summary>
internal sealed class CutNetwork : CampaignFault
{
    private readonly Action<TcpProxy> _hold, _pass;

    private CutNetwork(string where, Action<TcpProxy> hold, Action<TcpProxy> pass)
    {
        Name = $"one-way partition {where}";
        _hold = hold;
        _pass = pass;
    }

    public static CutNetwork ToServer { get; } = new("to the server", network => network.HoldRequests(), network => network.PassRequests());

    public static CutNetwork ToWorker { get; } = new("to a worker", network => network.HoldReplies(), network => network.PassReplies());

    public override string Name { get; }

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var length = RandomDuration(random, 100, 3000);
        var dropsConnections = random.Next(2) == 0;
        var networks = worker.Access.PickMinority(random);
        foreach (var network in networks)
            _hold(network);
        await Task.Delay(length);
        foreach (var network in networks)
        {
            if (dropsConnections)
                network.DropConnections();
            _pass(network);
        }

        return worker.Name;
    }
}
