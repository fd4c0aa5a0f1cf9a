using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Pauses a worker that holds or waits for a lock, for less or more than the TTL.</summary>
internal sealed class PausedWorker : CampaignFault
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(1);

    private readonly Func<CampaignWorker, bool> _isReady;

    private PausedWorker(string role, Func<CampaignWorker, bool> isReady)
    {
        Name = $"stopped {role}";
        _isReady = isReady;
    }

    public static PausedWorker Holder { get; } = new("holder", worker => worker.IsHolding);

    public static PausedWorker Waiter { get; } = new("waiter", worker => worker.IsWaiting);

    public override string Name { get; }

    public override bool StallsProcess => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var length = RandomDuration(random, 200, 3000);
        var started = Clock.Now;
        while (!_isReady(worker) && Clock.Now - started < ReadyTimeout)
            await Task.Delay(1);
        worker.Pause();
        await Task.Delay(length);
        worker.Resume();
        return worker.Name;
    }
}
