namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Every thread of a process's thread pool is blocked, for less than its TTL or for more. It keeps what it holds, or its tokens say in time that it does
/// not.
/// </summary>
internal sealed class BlockedThreadPool : CampaignFault
{
    public override string Name => "blocked thread pool";

    public override bool Stops => true;

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var worker = arena.Workers[random.Next(arena.Workers.Count)];
        var length = Between(random, 200, 4000);
        await worker.StarveAsync(length);
        await Task.Delay(length);
        return worker.Name;
    }
}
