using System.Diagnostics;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Holds leases across an outage. The application renews its leases, whereas the lock service requires the client to renew them.</summary>
internal sealed class HeldLeases(AppClient client, bool clientRenews) : IDisposable
{
    private const int Count = 20;

    // A third of the default TTL, as in the library.
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly List<string> _leases = [];
    private readonly List<PeriodicTimer> _timers = [];
    private readonly List<Task> _renewals = [];

    /// <summary>Acquires the leases evenly over a period, so that their renewals are due at different points of the outage.</summary>
    public async Task AcquireAsync(TimeSpan period)
    {
        using var pace = new PeriodicTimer(period / Count);
        for (var index = 0; index < Count; index++)
        {
            await pace.WaitForNextTickAsync();
            var lease = await client.TryAcquireAsync($"held:{index}") ?? throw new InvalidOperationException("Cannot acquire a lease before the fault.");
            _leases.Add(lease);
            if (clientRenews)
                _renewals.Add(RenewAsync(lease));
        }
    }

    /// <summary>Releases the leases, and returns the number that weren't confirmed as still held.</summary>
    public async Task<int> ReleaseAndCountLostAsync()
    {
        Dispose();
        await Task.WhenAll(_renewals);
        var releases = await Task.WhenAll(_leases.Select(lease => client.SendAsync(HttpMethod.Delete, lease)));
        return releases.Count(wasHeld => !wasHeld);
    }

    public void Dispose() => _timers.ForEach(timer => timer.Dispose());

    private async Task RenewAsync(string lease)
    {
        var timer = new PeriodicTimer(RetryInterval);
        _timers.Add(timer);
        var sinceRenewal = Stopwatch.StartNew();
        while (await timer.WaitForNextTickAsync())
        {
            if (sinceRenewal.Elapsed < RenewalInterval)
                continue;

            var isRenewed = await client.SendAsync(HttpMethod.Put, lease);
            if (isRenewed)
                sinceRenewal.Restart();
        }
    }
}
