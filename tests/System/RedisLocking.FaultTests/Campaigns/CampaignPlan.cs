using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>What is run, for how long, and by which seed.</summary>
internal sealed record CampaignPlan
{
    public required string Topology { get; init; }

    /// <summary>Starts the servers.</summary>
    public required Func<Task<CampaignServers>> Servers { get; init; }

    /// <summary>The same seed chooses the same faults in the same order, of the same length.</summary>
    public required int Seed { get; init; }

    public required TimeSpan Length { get; init; }

    /// <summary>On a slow machine, the faults go on after <see cref="Length"/> until there are so many grants. Default: 0.</summary>
    public int LeastGrants { get; init; }

    /// <summary>Instead of those of the topology. Default: null, those.</summary>
    public IReadOnlyList<CampaignFault>? Faults { get; init; }

    /// <summary>Chooses among the faults. If it leaves none, the campaign ends at once. Default: all.</summary>
    public Func<CampaignFault, bool> Plays { get; init; } = _ => true;

    /// <summary>A fault that is played first, whatever the seed has chosen. It counts towards <see cref="Length"/>. Default: null, none.</summary>
    public CampaignFault? First { get; init; }

    /// <summary>A fault that is played after <see cref="Length"/>, whatever the seed has chosen. Default: null, none.</summary>
    public CampaignFault? Last { get; init; }

    /// <summary>Processes. Default: 4.</summary>
    public int Workers { get; init; } = 4;

    /// <summary>The longest TTL of the flows, that of sessions, and the hold-off: short, so that many end in the time there is. Default: 1.5 s.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>Of a worker; one in twenty is from a third of this to all of it, the others some milliseconds. Default: 2.25 s.</summary>
    public TimeSpan LongestHold { get; init; } = TimeSpan.FromSeconds(2.25);

    /// <summary>From the end of a fault to the next one: from this to three times as much. Default: 0.7 s.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(0.7);

    public override string ToString() => $"{Topology}, seed {Seed}, {Length.TotalSeconds:0} s";
}
