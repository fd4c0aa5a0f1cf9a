using RedisLocking.FaultTests.Campaigns;
using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>Verifies that a campaign detects fencing tokens from a plain counter, which FLUSHALL resets.</summary>
public sealed class PlainCounterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Campaign_detects_a_plain_token_counter_after_FLUSHALL()
    {
        // Make the script increment the counter without regard to the server's clock.
        var bug = new RequestRewriter("return math.max(number + 1, number == 0 and now + tick + LEAD + 1 or now), nil", "return number + 1, nil");

        var report = await RunAsync("plain counter", () => SingleServer.StartInMemoryAsync(bug));

        bug.HasRewritten.ShouldBeTrue();
        report.Verdict.Violations.Select(violation => violation.Check).ShouldContain("tokens increase in acquisition order");
    }

    [Fact]
    public async Task FLUSHALL_causes_no_violation_with_clock_based_tokens()
    {
        var report = await RunAsync("no plain counter", SingleServer.StartInMemoryAsync);

        report.IsClean.ShouldBeTrue(report.ToString());
    }

    private async Task<CampaignReport> RunAsync(string name, Func<Task<CampaignServers>> startServers)
    {
        var report = await Campaign.RunAsync(new CampaignPlan
        {
            Topology = name,
            StartServers = startServers,
            Faults = [new FlushedData()],
            Seed = 5,
            Length = TimeSpan.FromSeconds(4),
        });
        output.WriteLine($"{report.Verdict.Counts}");
        return report;
    }
}
