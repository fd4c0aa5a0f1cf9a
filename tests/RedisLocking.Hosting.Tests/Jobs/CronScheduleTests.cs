using System.Globalization;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Tests schedules across daylight saving transitions.</summary>
/// <remarks>In Berlin, 02:00 becomes 03:00 on 31 March 2030, and 03:00 becomes 02:00 on 27 October 2030.</remarks>
[Tier.Unit]
public sealed class CronScheduleTests
{
    private const string Berlin = "Europe/Berlin";

    [Theory]
    [InlineData("30 2 * * *", "2030-03-30 00:00Z", "03-30 01:30", "03-31 01:00", "04-01 00:30")]
    [InlineData("30 2 * * *", "2030-10-26 00:00Z", "10-26 00:30", "10-27 00:30", "10-28 01:30")]
    [InlineData("30 * * * *", "2030-10-26 23:00Z", "10-26 23:30", "10-27 00:30", "10-27 01:30")]
    public async Task Daily_job_runs_once_and_hourly_job_runs_each_hour_across_daylight_saving_transitions(
        string cron, string start, params string[] expectedInUtc)
    {
        var time = new TestSupport.ManualTime(Parse(start));
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        var runs = new List<DateTimeOffset>();
        var planner = new CronPlanner(new JobScheduler("Shop"), CronSchedule.Parse(cron, Berlin), MissedRuns.RunLatest);
        var job = locks.Job("report");

        // Check each minute like a host, including during the hour that the clocks repeat.
        for (; runs.Count < expectedInUtc.Length; time.Advance(TimeSpan.FromMinutes(1)))
        {
            var (occurrence, skipped) = planner.SelectNext(await job.GetStatusAsync(), since: Parse(start));
            skipped.ShouldBeNull();
            if (occurrence <= time.GetUtcNow())
                await job.RunOnceAsync(occurrence, (_, _) => Task.Run(() => runs.Add(time.GetUtcNow())));
        }

        runs.Select(run => run.ToString("MM-dd HH:mm", CultureInfo.InvariantCulture)).ShouldBe(expectedInUtc);
    }

    [Theory]
    [Tier.System, CpuIntensive]
    [InlineData("30 2 * * *")]
    [InlineData("0 2,3 * * *")]
    [InlineData("*/20 * * * *")]
    [InlineData("15 1-3 * * *")]
    [InlineData("0 */2 * * *")]
    [InlineData("@daily")]
    public void Latest_occurrence_matches_the_sequence_of_next_occurrences_across_transitions(string cron)
    {
        (string Zone, string Day)[] daysBeforeTransitions =
        [
            (Berlin, "2030-03-29"), (Berlin, "2030-10-25"),
            ("America/Santiago", "2030-04-05"), ("America/Santiago", "2030-09-06"),
            ("Australia/Lord_Howe", "2030-04-04"), ("Australia/Lord_Howe", "2030-10-03"),
        ];
        foreach (var (zone, day) in daysBeforeTransitions)
        {
            var schedule = CronSchedule.Parse(cron, zone);
            var latest = schedule.GetNext(Parse(day + " 00:00Z"));
            var end = latest.AddDays(4);

            // The step is just under 5 minutes, so that the times don't all fall on whole minutes.
            for (var now = latest; now < end; now = now.AddSeconds(299.5))
            {
                while (schedule.GetNext(latest) <= now)
                    latest = schedule.GetNext(latest);
                schedule.GetLatest(now).ShouldBe(latest, $"in {zone} at {now:u}");
            }
        }
    }

    [Theory]
    [InlineData("0 2 * * *")]
    [InlineData("  0\t2  * * * \r\n")]
    [InlineData("0 0 2 * * ?")]
    [InlineData("0 2 * jan TUE")]
    public void Common_variants_of_a_cron_expression_are_accepted(string cron) =>
        CronSchedule.Parse(cron, " UTC ").GetNext(Parse("2030-01-01 00:00Z")).ShouldBe(Parse("2030-01-01 02:00Z"));

    private static DateTimeOffset Parse(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
}
