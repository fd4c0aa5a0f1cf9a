using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>Repeatedly deploys three hosts with changed schedules, canaries, kills, outages and rollbacks.</summary>
[Tier.System, CpuIntensive]
public sealed class DeploymentTests
{
    private const int Deployments = 40;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Only_due_occurrences_run_and_each_completes_once_across_random_deployments(int seed)
    {
        var random = new Random(seed);
        await using var fleet = new Fleet(seed % 2 == 0 ? MissedRuns.RunAll : MissedRuns.RunLatest, new Random(seed));
        var current = Release.CreateRandom(random);
        var previous = Release.CreateRandom(random);

        for (var deployment = 0; deployment < Deployments; deployment++)
        {
            // Roll back, redeploy the current release, or deploy a new one.
            var next = random.Next(4) switch
            {
                0 => previous,
                1 => current,
                _ => Release.CreateRandom(random),
            };
            if (!ReferenceEquals(next, current))
            {
                previous = current;
                current = next;
            }

            if (random.Next(3) == 0)
                await fleet.RecreateAsync(current, minutesDown: random.Next(12));
            else
                await fleet.RollAsync(current, minutesBetweenHosts: random.Next(3));
            if (random.Next(3) == 0)
                await fleet.RunCanaryAsync(Release.CreateRandom(random), minutes: random.Next(4));
            await fleet.AdvanceAsync(random.Next(12));
        }

        // Restart all hosts once more, so that any interrupted occurrence completes before the check.
        await fleet.RecreateAsync(current, minutesDown: 0);

        fleet.Ledger.FindFaults().ShouldBeEmpty();
        fleet.Interruptions.ShouldBeGreaterThan(0);
    }
}
