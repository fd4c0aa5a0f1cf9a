using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests many hosts that start the same command simultaneously, as cron does.</summary>
[Collection(nameof(Crowds))]
public sealed class CrowdTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // Each run starts a .NET runtime, so a hundred of them would occupy the machine for a minute.
    private const int Crowd = 24;

    // The timeout is long because the runs might share very few processors.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(8);

    [Fact]
    public async Task A_crowd_of_runs_at_once_over_one_key_all_run_strictly_one_at_a_time()
    {
        using var journal = new Journal();
        var runs = Enumerable.Range(0, Crowd)
            .Select(
                number => Redislock.Start(redis.Server, ["run", "--key", "crowd", "--wait", "forever", "--", .. journal.Command($"{number}", pause: "0.01")]))
            .ToList();
        try
        {
            foreach (var run in runs)
            {
                var ended = await run.EndAsync(Patience);
                ended.ExitCode.ShouldBe(0, ended.Error);
            }
            journal.ShouldBeOneAfterTheOther(Crowd);
        }
        finally
        {
            foreach (var run in runs)
                await run.DisposeAsync();
        }
    }
}
