using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Promotes a server that has a worker's session but not its latest lock. The worker holds that lock until it's notified of the loss, and another
/// worker acquires it when the hold-off expires.
/// </summary>
internal sealed class StaleReplicaPromotion(string name, GuardedPair pair, Func<Task> promote) : CampaignFault
{
    private const string UnreplicatedLock = "forgotten";

    // This must be well below the TTL, because the session expires on the disconnected replica.
    private static readonly TimeSpan AcquireTimeout = TimeSpan.FromMilliseconds(400);

    public override string Name => name;

    public override string OverlapReason => "the primary dies or gives way, and a grant that no replica has is lost with it";

    public override bool LosesData => true;

    public override bool AllowsClosing => false;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var holderIndex = random.Next(environment.Workers.Count);
        var holder = environment.Workers[holderIndex];
        var waiter = environment.Workers[(holderIndex + 1) % environment.Workers.Count];

        // The "stay" command makes the worker keep its leases, and "heal" below restores its normal behavior.
        await holder.SendAsync("stay");
        await pair.CutReplicaOffAsync();
        await holder.SendAsync($"keep {UnreplicatedLock} session");
        var started = Clock.Now;
        while (!holder.HoldsLock(UnreplicatedLock) && Clock.Now - started < AcquireTimeout)
            await Task.Delay(5);

        await promote();
        await waiter.SendAsync($"keep {UnreplicatedLock} mutex");
        await Task.WhenAll(pair.RestoreReplicaAsync(), Task.Delay(environment.HoldOff + RandomDuration(random, 600, 1000)));
        await holder.SendAsync("heal");
        await waiter.SendAsync("heal");
        return holder.Name;
    }
}
