using System.Collections.Concurrent;

namespace RedisLocking.Outage.Tests.Combinations;

/// <summary>Checks the guarantee for short outages with combinations of topology, client, fault, response size, load and latency.</summary>
/// <remarks>By default, the test runs a fixed sample. The campaign covers every valid pair of values. See <see cref="CaseSelection"/>.</remarks>
[Tier.System]
public sealed class OutageCombinationTests(ITestOutputHelper output)
{
    // A trial mostly waits.
    private const int MaxConcurrentTrials = 4;

    // Each value of each dimension occurs at least once.
    private static readonly string[] SampleNames =
    [
        "SingleAddress, ConnectionString, Pause, 9 s, 200 bytes, 2000 callers, 200 ms",
        "ClusterWithAllNodesListed, FrequentChecks, SilentFailover, 3 s, 20000 bytes, 100 callers, 0 ms",
        "Quorum, ConnectionString, SilentFailover, 9 s, 200 bytes, 100 callers, 20 ms",
        "Sentinel, ConnectionString, PlannedFailover, 3 s, 200000 bytes, 100 callers, 200 ms",
        "ClusterWithPrimariesListed, ApplicationClient, Restart, 9 s, 200000 bytes, 100 callers, 0 ms",
        "SingleAddress, ApplicationClient, Reset, 9 s, 20000 bytes, 1 callers, 200 ms",
    ];

    private static IEnumerable<Combination> Sample => SampleNames.Select(name => Combination.All.Single(combination => combination.ToString() == name));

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
