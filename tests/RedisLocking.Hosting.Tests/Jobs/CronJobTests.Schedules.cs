using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Hosting.Tests.Deployments;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    private const string TwoSchedulesWarning = "on another. While both are up";

    [Theory]
    [InlineData("2 * * * *", "UTC", 62)]
    [InlineData("1 * * * *", "Asia/Kathmandu", 76)]
    [InlineData("*/2 * * * *", "UTC", 32)]
    public async Task Changed_schedule_applies_from_its_next_occurrence(string cron, string zone, int nextDueMinute)
    {
        await RunUntilHalfPastAsync("1 * * * *");

        await using var deployed = await StartWithRunAllAsync(cron, zone);

        await WaitUntilNextDueAsync(nextDueMinute, deployed);
        _runs.ShouldBe(["00:01 #1"]);
        deployed.Log.Count($"was 1 * * * * (UTC), and is {cron} ({zone}) on this instance").ShouldBe(1);
    }

    [Theory]
    [InlineData("1,20 * * * *", "Etc/UTC", "00:20 #1")]
    [InlineData("1,10,20 * * * *", "UTC", "00:20 #1")]
    [InlineData("1,25 * * * *", "UTC", null)]
    public async Task Occurrence_missed_during_a_deployment_runs_if_both_schedules_have_it_and_otherwise_logs_a_warning(
        string cron, string zone, string? expectedRun)
    {
        await RunUntilHalfPastAsync("1,20 * * * *");

        await using var deployed = await StartWithRunAllAsync(cron, zone);

        await WaitUntilNextDueAsync(61, deployed);
        _runs.Skip(1).SingleOrDefault().ShouldBe(expectedRun);
        deployed.Log.Count("will not run the unfinished occurrence at 2030-01-01 00:20:00Z").ShouldBe(expectedRun is null ? 1 : 0);
    }

    [Theory]
    [InlineData("1,20 * * * *", 61, "00:20 #1")]
    [InlineData("2,20 * * * *", 62, null)]
    public async Task Missed_occurrence_of_a_version_1_record_runs_only_if_its_last_run_matches_the_schedule(
        string cron, int nextDueMinute, string? expectedRun)
    {
        // Version 1 of the record has no scheduler.
        var records = JobRecords.From(_locks);
        await records.RegisterAsync("report", CancellationToken.None);
        _time.Advance(Minute);
        await using (var lease = await _locks.Mutex("report").AcquireAsync(TimeSpan.Zero))
        {
            await records.BeginAsync(JobLease.From(lease), Midnight + Minute, maxAttempts: 1, scheduler: null, CancellationToken.None);
            await records.CompleteAsync(JobLease.From(lease), Midnight + Minute, CancellationToken.None);
        }

        _time.Advance(29 * Minute);

        await using var deployed = await CronServer.StartAsync(_locks, _time, cron, Succeed);

        await WaitUntilNextDueAsync(nextDueMinute, deployed);
        _runs.SingleOrDefault().ShouldBe(expectedRun);
    }

    [Theory]
    [InlineData("1 * * * *", "40 * * * *", 1)]
    [InlineData("1,40 * * * *", "1,40 * * * *", 0)]
    public async Task Warning_is_logged_for_a_missed_occurrence_if_its_schedule_might_have_been_rolled_back(
        string previousCron, string cron, int expectedWarnings)
    {
        await RunUntilHalfPastAsync(previousCron);
        await using (var first = await CronServer.StartAsync(_locks, _time, cron, Succeed))
            await WaitUntilNextDueAsync(40, first);
        _time.Advance(15 * Minute);

        await using var restarted = await CronServer.StartAsync(_locks, _time, cron, Succeed);

        await Eventually.BecomesTrueAsync(() => _runs.Contains("00:40 #1"), "the server has caught up");
        restarted.Log.Count("treats 2030-01-01 00:40:00Z as missed").ShouldBe(expectedWarnings);
    }

    [Theory]
    [InlineData("1 * * * *", 1)]
    [InlineData("0,1 * * * *", 60)]
    public void Skip_drops_an_occurrence_that_was_due_during_a_run_only_if_the_run_has_the_same_schedule(string cron, int nextDueMinute)
    {
        var scheduler = new JobScheduler("Shop") { Schedule = $"{cron} (UTC)" };
        var now = Midnight + Minute + TimeSpan.FromSeconds(1);
        var status = new JobStatus(now, LastStarted: Midnight, Attempts: 2, LastCompleted: Midnight, LastSuccess: now) { StartedBy = scheduler };

        var planner = new CronPlanner(scheduler, CronSchedule.Parse(cron, "UTC"), MissedRuns.Skip);
        planner.SelectNext(status, since: Midnight).Occurrence.ShouldBe(Midnight + (nextDueMinute * Minute));
    }

    [Fact]
    public async Task Restarted_instance_runs_its_missed_occurrence_after_a_canary_is_removed()
    {
        await using (var staying = await CronServer.StartAsync(_locks, _time, "20 * * * *", Succeed))
        {
            await WaitUntilNextDueAsync(20, staying);
            await using var canary = await CronServer.StartAsync(_locks, _time, "50 * * * *", Succeed);
            await WaitUntilNextDueAsync(50, canary);
        }

        _time.Advance(30 * Minute);
        await using var restarted = await CronServer.StartAsync(_locks, _time, "20 * * * *", Succeed);

        await WaitUntilNextDueAsync(80, restarted);
        _runs.ShouldBe(["00:20 #1"]);
    }

    [Fact]
    public async Task Warning_is_logged_for_an_occurrence_that_is_dropped_because_of_a_canary()
    {
        await RunUntilHalfPastAsync("1,20 * * * *");

        // Simulate a canary that recorded a different schedule before the 00:20 occurrence.
        await _locks.Job("report", new() { Scheduler = JobSchedulers.ProcessDefault with { Schedule = "50 * * * * (UTC)" } })
            .RecordSchedulerAsync(Midnight + (2 * Minute));

        await using var restarted = await CronServer.StartAsync(_locks, _time, "1,20 * * * *", Succeed);

        await WaitUntilNextDueAsync(61, restarted);
        restarted.Log.Count("will not run the unfinished occurrence at 2030-01-01 00:20:00Z").ShouldBe(1);
    }

    [Fact]
    public async Task Latest_occurrence_runs_after_a_MinHold_that_outlasts_multiple_occurrences()
    {
        var time = new SleepDetectingClock(_time);
        await using var server = await CronServer.StartAsync(_locks, time, EachMinute, Succeed, options => options.Lease = new() { MinHold = 2.5 * Minute });

        // The run of 00:01 holds the mutex until 00:03:30. Meanwhile, the instance sleeps or waits for the mutex.
        while (_time.GetUtcNow() < Midnight + (3.75 * Minute))
        {
            await Eventually.BecomesTrueAsync(
                async () => time.Asleep.IsCompleted || await _locks.Administration.FindAsync("report") is { Waiters: 1 }, "the server has nothing to do");
            _time.Advance(TimeSpan.FromSeconds(5));
        }

        await WaitUntilNextDueAsync(4, server);
        _runs.ShouldBe(["00:01 #1", "00:03 #1"]);
    }

    [Fact]
    public async Task Warning_is_logged_if_two_instances_have_different_schedules()
    {
        await using var odd = await CronServer.StartAsync(_locks, _time, "1-59/2 * * * *", Succeed);
        await WaitUntilNextDueAsync(1, odd);
        await using var even = await CronServer.StartAsync(_locks, _time, "*/2 * * * *", Succeed);
        await WaitUntilNextDueAsync(2, even);
        await _time.UntilArmedAsync(2);

        _time.Advance(Minute / 2);
        await WaitUntilNextDueAsync(3, odd);
        _time.Advance(Minute / 2);

        await Eventually.BecomesTrueAsync(() => (odd.Log.Count(TwoSchedulesWarning), even.Log.Count(TwoSchedulesWarning)) == (1, 1), "both servers warn");
    }

    private Task<CronServer> StartWithRunAllAsync(string cron, string zone) =>
        CronServer.StartAsync(_locks, _time, cron, Succeed, options =>
        {
            options.TimeZone = zone;
            options.MissedRuns = MissedRuns.RunAll;
        });

    /// <summary>Starts an instance that runs the 00:01 occurrence and stops, and then advances the clock to 00:30:30.</summary>
    private async Task RunUntilHalfPastAsync(string cron)
    {
        await using (var before = await CronServer.StartAsync(_locks, _time, cron, Succeed))
        {
            await _time.UntilArmedAsync();
            _time.Advance(Minute);
            await Eventually.BecomesTrueAsync(() => before.Log.Count("has completed") == 1, "the job has run");
        }

        _time.Advance(29 * Minute);
    }

    /// <summary>Advances the clock from its start one minute at a time, and waits for the instances to handle each minute.</summary>
    private async Task AdvanceAsync(int minutes, params CronServer[] servers)
    {
        await WaitUntilNextDueAsync(1, servers);
        for (var minute = 1; minute <= minutes; minute++)
        {
            _time.Advance(Minute);
            await WaitUntilNextDueAsync(minute + 1, servers);
        }
    }
}
