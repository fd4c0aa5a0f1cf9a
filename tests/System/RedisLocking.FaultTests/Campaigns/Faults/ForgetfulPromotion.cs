using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Promotes a server that has a worker's session but not its latest lock. The worker holds that lock until it's notified of the loss, and another
/// worker acquires it when the hold-off expires.
/// </summary>
internal sealed class ForgetfulPromotion(string name, GuardedPair pair, Func<Task> promote) : CampaignFault
{
    private const string Forgotten = "forgotten";

    // This must be well below the TTL, because the session expires on the disconnected replica.
    private static readonly TimeSpan ToGetTheLock = TimeSpan.FromMilliseconds(400);

    public override string Name => name;

    public override string Opens => "the primary dies or gives way, and a grant that no replica has is lost with it";

    public override bool LosesData => true;

    public override bool AllowsClosing => false;

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var first = random.Next(arena.Workers.Count);
        var holder = arena.Workers[first];
        var waiter = arena.Workers[(first + 1) % arena.Workers.Count];
        await holder.TellAsync("stay");
        await pair.CutReplicaOffAsync();
        await holder.TellAsync($"keep {Forgotten} session");
        for (var began = Clock.Now; !holder.HoldsLock(Forgotten) && Clock.Now - began < ToGetTheLock;)
            await Task.Delay(5);

        await promote();
        await waiter.TellAsync($"keep {Forgotten} mutex");
        await Task.WhenAll(pair.RestoreReplicaAsync(), Task.Delay(arena.HoldOff + Between(random, 600, 1000)));
        await holder.TellAsync("heal");
        await waiter.TellAsync("heal");
        return holder.Name;
    }
}
