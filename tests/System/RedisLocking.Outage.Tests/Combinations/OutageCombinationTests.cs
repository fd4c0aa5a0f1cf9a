using System.Collections.Concurrent;
using RedisLocking.Outage.Tests.Deployments;

namespace RedisLocking.Outage.Tests.Combinations;

/// <summary>Checks the guarantee for short outages with combinations of topology, client, fault, response size, load and latency.</summary>
/// <remarks>By default, the test runs a fixed sample. The campaign covers every valid pair of values. See <see cref="CaseSelection"/>.</remarks>
[Tier.System]
public sealed class OutageCombinationTests(ITestOutputHelper output)
{
    // A trial mostly waits.
    private const int MaxConcurrentTrials = 4;

    // Each value of each dimension occurs at least once.
    private static readonly Combination[] Sample =
    [
        new(Topology.SingleAddress, ClientSetup.ConnectionString, ServerFault.Pause, 200, CallerCount: 2000, RoundTripMilliseconds: 200),
        new(Topology.ClusterWithAllNodesListed, ClientSetup.FrequentChecks, ServerFault.SilentFailover, 20_000, CallerCount: 100, RoundTripMilliseconds: 0),
        new(Topology.Quorum, ClientSetup.ConnectionString, ServerFault.SilentFailover, 200, CallerCount: 100, RoundTripMilliseconds: 20),
        new(Topology.Sentinel, ClientSetup.ConnectionString, ServerFault.PlannedFailover, 200_000, CallerCount: 100, RoundTripMilliseconds: 20),
        new(Topology.ClusterWithPrimariesListed, ClientSetup.ApplicationClient, ServerFault.Restart, 200_000, CallerCount: 100, RoundTripMilliseconds: 0),
        new(Topology.SingleAddress, ClientSetup.ApplicationClient, ServerFault.Reset, 20_000, CallerCount: 1, RoundTripMilliseconds: 200),
    ];

    [Fact]
    public async Task Short_outage_duplicates_no_work_fails_no_waiter_and_leaves_no_lock()
    {
        var combinations = SelectCombinations();
        combinations.ShouldNotBeEmpty();
        ConcurrentQueue<string> failures = new();

        await Parallel.ForEachAsync(combinations, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentTrials }, async (combination, _) =>
        {
            try
            {
                var duration = await new CombinationTrial(combination).RunAsync();
                output.WriteLine($"{combination}: all callers completed {duration.TotalSeconds:0.0} s after the start of the fault.");
            }
            catch (Exception failure)
            {
                output.WriteLine($"{combination}: {failure}");
                failures.Enqueue($"{combination}: {failure.Message.ReplaceLineEndings(" ")}");
            }
        });

        failures.Count.ShouldBe(0, string.Join(Environment.NewLine, failures));
    }

    private static List<Combination> SelectCombinations()
    {
        if (CaseSelection.IsSample)
            return [.. Sample];
        if (CaseSelection.IsCampaign)
            return [.. Sample.Union(Combination.CoverAllPairs(CaseSelection.Seed))];
        return [.. Combination.All.Where(combination => CaseSelection.Matches(combination.ToString()))];
    }
}
