namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Delays a worker's traffic in one direction.</summary>
internal sealed class SlowNetwork : CampaignFault
{
    public override string Name => "slow network";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var delay = RandomDuration(random, 5, 400);
        var length = RandomDuration(random, 500, 3000);
        var isToServer = random.Next(2) == 0;
        var networks = worker.Access.PickMinority(random);
        foreach (var network in networks)
        {
            network.DelayToServer = isToServer ? delay : TimeSpan.Zero;
            network.DelayToClient = isToServer ? TimeSpan.Zero : delay;
        }

        await Task.Delay(length);
        foreach (var network in networks)
        {
            network.DelayToClient = TimeSpan.Zero;
            network.DelayToServer = TimeSpan.Zero;
        }

        return worker.Name;
    }
}
