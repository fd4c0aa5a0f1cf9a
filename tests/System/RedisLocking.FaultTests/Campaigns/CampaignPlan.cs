using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Specifies the topology, faults, duration, and seed of a campaign.</summary>
internal sealed record CampaignPlan
{
    public required string Topology { get; init; }

    /// <summary>Gets the function that starts the servers.</summary>
    public required Func<Task<CampaignServers>> StartServers { get; init; }

    /// <summary>Gets the seed, which determines the faults, their order, and their durations.</summary>
    public required int Seed { get; init; }

    public required TimeSpan Length { get; init; }

    /// <summary>Gets the minimum number of acquisitions. On a slow machine, the campaign continues after <see cref="Length"/> until it's reached.</summary>
    public int MinGrants { get; init; }

    /// <summary>Gets the faults to inject, or null to use the default faults of the topology.</summary>
    public IReadOnlyList<CampaignFault>? Faults { get; init; }

    /// <summary>Gets a filter for the faults. If no fault matches, the random phase is skipped. By default, all faults match.</summary>
    public Func<CampaignFault, bool> FaultFilter { get; init; } = _ => true;

    /// <summary>Gets an optional fault that is injected first, regardless of the seed. Its duration counts toward <see cref="Length"/>.</summary>
    public CampaignFault? FirstFault { get; init; }

    /// <summary>Gets an optional fault that is injected after <see cref="Length"/>, regardless of the seed.</summary>
    public CampaignFault? LastFault { get; init; }

    /// <summary>Gets the number of worker processes. The default is 4.</summary>
    public int WorkerCount { get; init; } = 4;

    /// <summary>
    /// Gets the maximum lease TTL for locks other than probes, which is also the session TTL and the hold-off. It's short so that many leases expire
    /// during a campaign. The default is 1.5 seconds.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// Gets the maximum hold time. One lease in 20 is held for a third of this time or more, and the rest for a few milliseconds. The default is 2.25
    /// seconds.
    /// </summary>
    public TimeSpan MaxHoldTime { get; init; } = TimeSpan.FromSeconds(2.25);

    /// <summary>Gets the minimum pause between faults. The maximum is three times as long. The default is 0.7 seconds.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(0.7);

    public override string ToString() => $"{Topology}, seed {Seed}, {Length.TotalSeconds:0} s";
}
