using RedisLocking.Cli.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Jobs;

/// <summary>Compares the tool's cron calculation with a minute-by-minute reference, in every time zone over two years.</summary>
public sealed class CrontabOracleTests
{
    [Fact]
    public void Crontab_finds_the_same_occurrences_as_the_reference_in_every_time_zone()
    {
        foreach (var oracle in ScheduleOracle.ForAllZones())
        {
            foreach (var schedule in ScheduleOracle.Schedules)
            {
                var crontab = new Crontab(schedule.Expression, oracle.Zone.Id);
                var expected = oracle.Find(schedule);

                // Check all occurrences near a clock change, and about 50 others.
                var stride = (expected.Count / 50) + 1;
                for (var index = 0; index < expected.Count - 1; index++)
                {
                    var due = expected[index];
                    var isSampled = index % stride == 0 || IsNearChange(oracle, due);
                    if (!isSampled)
                        continue;
                    var found = crontab.FindOccurrence(due.AddSeconds(1.5)).ShouldNotBeNull();
                    var untilNext = expected[index + 1] - due;
                    if (found != new Occurrence(due, untilNext))
                        Assert.Fail($"{schedule.Expression} in {oracle.Zone.Id} at {due:u} is {found}, with {found.UntilNext} until the next one.");
                }
            }
        }
    }

    private static bool IsNearChange(ScheduleOracle oracle, DateTimeOffset time) => oracle.Changes.Any(change => Math.Abs((change - time).TotalHours) < 26);
}
