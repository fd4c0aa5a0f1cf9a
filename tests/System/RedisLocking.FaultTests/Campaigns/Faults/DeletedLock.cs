namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Deletes the key of a lock. Session leases are skipped, because their holder might not detect the deletion for 20 minutes.</summary>
internal sealed class DeletedLock : CampaignFault
{
    public override string Name => "DEL of a lock";

    public override string Opens => "the key is deleted";

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var key = $"locks:{{{Arena.LockNames[random.Next(Arena.LockNames.Length)]}}}";
        await SessionLeases.DeleteUnlessHeldAsync(await arena.Servers.PrimaryOfAsync(key), key);
        return key;
    }
}
