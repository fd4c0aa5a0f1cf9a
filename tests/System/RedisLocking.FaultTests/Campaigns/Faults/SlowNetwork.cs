namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Delays a worker's traffic in one direction.</summary>
internal sealed class SlowNetwork : CampaignFault
{
    public override string Name => "slow network";

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var worker = arena.Workers[random.Next(arena.Workers.Count)];
        var delay = Between(random, 5, 400);
        var length = Between(random, 500, 3000);
        var isToServer = random.Next(2) == 0;
        var networks = worker.Access.SomeNetworks(random);
        foreach (var network in networks)
            (network.DelayToServer, network.DelayToClient) = isToServer ? (delay, TimeSpan.Zero) : (TimeSpan.Zero, delay);
        await Task.Delay(length);
        foreach (var network in networks)
            network.DelayToServer = network.DelayToClient = TimeSpan.Zero;
        return worker.Name;
    }
}
