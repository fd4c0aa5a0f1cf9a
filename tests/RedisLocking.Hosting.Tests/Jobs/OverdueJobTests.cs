using System.Globalization;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Tests the overdue verdict for unusual records. <see cref="OverdueOracleTests"/> covers ordinary histories.</summary>
[Tier.Unit]
public sealed class OverdueJobTests
{
    private const string Hourly = "0 * * * * (UTC)";

    private static readonly DateTimeOffset Midnight = new(2027, 1, 4, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null)]
    [InlineData("nightly")]
    [InlineData("0 2 * * *")]
    [InlineData("0 2 * * * ()")]
    [InlineData("0 2 * * * (Europe)")]
    [InlineData("0 2 * * * (Mars/Olympus)")]
    [InlineData("0 2 30 2 * (UTC)")]
    [InlineData("@ (UTC)")]
    [InlineData(" (UTC)")]
    public void Unknown_schedule_has_no_overdue_verdict(string? schedule) =>
        OverdueJobs.IsOverdue(CreateJob(schedule, Midnight, minutesLater: 10_000)).ShouldBeNull();

    [Theory]
    [InlineData(-1, false)]
    [InlineData(-600, null)]
    public void Job_is_not_overdue_after_the_clock_is_set_back(int minutesLater, bool? expected) =>
        OverdueJobs.IsOverdue(CreateJob(Hourly, Midnight, minutesLater)).ShouldBe(expected);

    [Theory]
    [InlineData("20 */2 * * *", "2027-03-27T23:20Z", 180)] // Cron doesn't make up for 02:20, and continues at 04:20.
    [InlineData("30 1-3 * * *", "2027-10-31T00:30Z", 120)] // Cron doesn't repeat 02:30, and continues at 03:30.
    public void Crontab_job_is_not_overdue_for_a_skipped_or_repeated_local_time(string cron, string lastRun, int minutesToNextRun)
    {
        var schedule = $"{cron} (Europe/Berlin)";
        var started = DateTimeOffset.Parse(lastRun, CultureInfo.InvariantCulture);

        OverdueJobs.IsOverdue(CreateJob(schedule, started, minutesToNextRun + 24)).ShouldBe(false);
        OverdueJobs.IsOverdue(CreateJob(schedule, started, minutesToNextRun + 25)).ShouldBe(true);
    }

    [Theory]
    [InlineData("@daily (UTC)", 23, false)]
    [InlineData("@daily (UTC)", 25, true)]
    [InlineData("nightly", 25, null)]
    public void Job_that_moved_to_another_scheduler_is_not_overdue_for_its_previous_schedule(string schedule, int hoursLater, bool? expected)
    {
        var job = CreateJob(schedule, Midnight, hoursLater * 60);
        var status = job.Status with { Scheduler = new("Previous") { Schedule = Hourly }, ScheduledSince = Midnight.AddDays(-30) };

        OverdueJobs.IsOverdue(job with { Status = status }).ShouldBe(expected);
    }

    [Theory]
    [InlineData(null, 24, false), InlineData(null, 25, true)]
    [InlineData("Previous", 24, false), InlineData("Previous", 25, true)] // The job has moved to a crontab.
    [InlineData("Shop", 25, false)] // A deployment has interrupted a long run of AddCronJob.
    public void Only_an_external_job_is_overdue_for_a_missing_retry(string? host, int minutesLater, bool expected)
    {
        var job = CreateFailedJob(Hourly, minutesLater, lastSuccess: null);
        if (host is not null)
            job = job with { Status = job.Status with { Scheduler = new(host) { Schedule = Hourly }, ScheduledSince = Midnight.AddDays(-30) } };

        OverdueJobs.IsOverdue(job).ShouldBe(expected);
    }

    [Theory]
    [InlineData(25, false)]
    [InlineData(30, true)]
    public void Frequent_crontab_job_is_overdue_after_25_minutes_of_failures(int minutesSinceSuccess, bool expected) =>
        OverdueJobs.IsOverdue(CreateFailedJob("*/5 * * * * (UTC)", minutesLater: 0, Midnight.AddMinutes(-minutesSinceSuccess))).ShouldBe(expected);

    [Fact]
    public async Task Paused_job_is_overdue_but_a_job_in_its_minimum_hold_is_not()
    {
        await using var locks = new InMemoryLockProvider();
        var lease = await locks.Mutex("report", new LeaseOptions { MinHold = TimeSpan.FromHours(3) }).AcquireAsync(TimeSpan.Zero);

        (await IsOverdueAsync()).ShouldBe(true);
        await lease.ReleaseAsync();
        (await IsOverdueAsync()).ShouldBe(false);

        async Task<bool?> IsOverdueAsync()
        {
            var mutex = await locks.Administration.FindAsync("report");
            return OverdueJobs.IsOverdue(CreateJob(Hourly, Midnight, minutesLater: 120) with { Holder = mutex!.Holders[0] });
        }
    }

    [Theory]
    [InlineData(34, false)]
    [InlineData(35, true)]
    public void Job_whose_record_was_lost_is_overdue_only_for_an_occurrence_after_the_loss(int minutesLater, bool expected)
    {
        var recreated = Midnight.AddMinutes(30);
        var status = new JobStatus(recreated.AddMinutes(minutesLater), LastStarted: null, Attempts: 0, LastCompleted: null, LastSuccess: null)
        {
            Registered = recreated,
            Scheduler = new("Shop") { Schedule = Hourly },
            ScheduledSince = Midnight.AddDays(-30),
        };

        OverdueJobs.IsOverdue(new JobInfo("report", JobState.NotStarted, status, Holder: null)).ShouldBe(expected);
    }

    private static JobInfo CreateFailedJob(string schedule, int minutesLater, DateTimeOffset? lastSuccess)
    {
        var job = CreateJob(schedule, Midnight, minutesLater);
        return job with { State = JobState.Retrying, Status = job.Status with { LastCompleted = lastSuccess, LastSuccess = lastSuccess } };
    }

    private static JobInfo CreateJob(string? schedule, DateTimeOffset lastRun, int minutesLater)
    {
        var status = new JobStatus(lastRun.AddMinutes(minutesLater), lastRun, Attempts: 1, lastRun, lastRun);
        return new JobInfo("report", JobState.Succeeded, status with { StartedBy = new("Shop") { Schedule = schedule } }, Holder: null);
    }
}
