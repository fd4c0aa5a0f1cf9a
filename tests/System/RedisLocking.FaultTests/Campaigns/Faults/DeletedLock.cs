namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Deletes the key of a lock. Session leases are skipped, because their holder might not detect the deletion for 20 minutes.</summary>
internal sealed class DeletedLock : CampaignFault
{
    public override string Name => "DEL of a lock";

    public override string OverlapReason => "the key is deleted";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var name = CampaignEnvironment.LockNames[random.Next(CampaignEnvironment.LockNames.Length)];
        var key = $"locks:{{{name}}}";
        var primary = await environment.Servers.GetPrimaryAsync(key);
        await SessionLeases.DeleteUnlessHeldBySessionAsync(primary, key);
        return key;
    }
}
