using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests many hosts that start the same command simultaneously, as cron does.</summary>
[Collection(nameof(LoadTestGroup))]
[Extended]
public sealed class ConcurrentRunTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // Each run starts a .NET runtime, so a hundred of them would occupy the machine for a minute.
    private const int RunCount = 24;

    // The timeout is long because the runs might share very few processors.
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(8);

    [Fact]
    public async Task Many_concurrent_runs_with_one_key_execute_sequentially()
    {
        using var journal = new Journal();
        var runs = Enumerable.Range(0, RunCount)
            .Select(
                number => Redislock.Start(
                    redis.Server, ["run", "--key", "crowd", "--wait", "forever", "--", .. journal.CreateCommand($"{number}", pause: "0.01")]))
            .ToList();
        try
        {
            foreach (var run in runs)
            {
                var result = await run.WaitForExitAsync(RunTimeout);
                result.ExitCode.ShouldBe(0, result.Error);
            }
            journal.ShouldBeSequential(RunCount);
        }
        finally
        {
            foreach (var run in runs)
                await run.DisposeAsync();
        }
    }
}
