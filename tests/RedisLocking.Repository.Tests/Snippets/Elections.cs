namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/jobs/leader-election.md.</summary>
internal static class Elections
{
    public static async Task CampaignAsync(ILockProvider locks, CancellationToken ct)
    {
        #region election-campaign
        var election = locks.Election("billing");
        await using var leadership = await election.CampaignAsync("http://10.0.0.7:8080", ct);
        await WorkAsync(leadership, leadership.Lost);   // A leadership is an ILockLease.
        await leadership.ProclaimAsync("http://10.0.0.7:9090", ct);   // Publishes a new value.
        await leadership.ResignAsync();
        #endregion
    }

    public static async Task ObserveAsync(ILockProvider locks, CancellationToken ct)
    {
        #region election-observe
        if (await locks.Election("billing").GetLeaderAsync(ct) is { } leader)
            Console.WriteLine($"{leader.Value} has been the leader since {leader.Since:t}.");

        await foreach (var change in locks.Election("billing").ObserveAsync(ct))
            Console.WriteLine(change.Leader?.Value ?? "No leader");
        #endregion
    }

    private static Task WorkAsync(ILeadership leadership, CancellationToken ct) => Task.Delay(leadership.Value.Length, ct);
}
