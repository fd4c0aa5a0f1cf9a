namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Holds many leases, each with a different TTL, for longer than their TTLs. Another provider holds a witness lease with a third of the shortest TTL.
/// If the witness isn't lost, the machine and the network were fast enough to renew all leases.
/// </summary>
internal static class ManyTtls
{
    private const int LeaseCount = 300;

    public static async Task RunAsync(Providers providers, CampaignFlow flow, string prefix, CampaignOptions options)
    {
        var maxTtl = options.LimitTtl(options.Ttl * 2);
        TimeSpan GetTtl(int number) => maxTtl - TimeSpan.FromMilliseconds(number);

        await using var other = providers.OpenAnother();
        var witness = await AcquireAsync(flow, other, $"{prefix}witness", GetTtl(LeaseCount) / 3);
        if (witness is null)
            return;

        var leases = await Task.WhenAll(
            from number in Enumerable.Range(0, LeaseCount)
            select AcquireAsync(flow, providers.Current, FormattableString.Invariant($"{prefix}{number}"), GetTtl(number)));
        await Task.Delay(maxTtl);
        await Task.WhenAll(leases.OfType<HeldLease>().Select(ReleaseAsync));
        await ReleaseAsync(witness);
    }

    private static async Task<HeldLease?> AcquireAsync(CampaignFlow flow, WorkerProvider provider, string name, TimeSpan ttl)
    {
        var held = await flow.AcquireAsync(provider, LockChoice.Create("mutex", name, ttl), TimeSpan.Zero, CancellationToken.None);
        held?.Unwatch(); // The watch would write 20,000 lines a second.
        return held;
    }

    private static Task ReleaseAsync(HeldLease held)
    {
        held.BeginRelease();
        return held.ReleaseAsync();
    }
}
