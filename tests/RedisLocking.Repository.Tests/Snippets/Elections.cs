namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The documents' words on elections.</summary>
internal static class Elections
{
    public static async Task CampaignAsync(ILockProvider locks, CancellationToken ct)
    {
        #region election-campaign
        var election = locks.Election("billing");   // one candidate
        await using var leadership = await election.CampaignAsync("http://10.0.0.7:8080", ct);
        await WorkAsync(leadership, leadership.Lost);   // an ILockLease: Lost, ThrowIfLost, FencingToken
        await leadership.ProclaimAsync("http://10.0.0.7:9090", ct);   // another value, the same leader
        await leadership.ResignAsync();
        #endregion
    }

    public static async Task ObserveAsync(ILockProvider locks, Action<string> tell, CancellationToken ct)
    {
        #region election-observe
        if (await locks.Election("billing").GetLeaderAsync(ct) is { } leader)
            tell($"{leader.Value} leads since {leader.Since:t}, with token {leader.FencingToken}");

        await foreach (var change in locks.Election("billing").ObserveAsync(ct))
            tell(change.Leader is { } now ? $"{now.Value} leads" : "nobody leads");
        #endregion
    }

    private static Task WorkAsync(ILeadership leadership, CancellationToken ct) => Task.Delay(leadership.Value.Length, ct);
}
