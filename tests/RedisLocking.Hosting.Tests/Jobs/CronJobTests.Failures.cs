using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    [Fact]
    public async Task A_failing_job_is_tried_again_after_the_delay_and_then_given_up_until_its_next_occurrence()
    {
        await using var server = await StartAsync((run, _) => throw new IOException(Record(run)));
        await _time.UntilArmedAsync();

        _time.Advance(TimeSpan.FromSeconds(30));
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            await Eventually.BecomesTrueAsync(() => server.Log.Count($"in attempt {attempt} of 3") == 1, "the failure is logged");
            await _time.UntilArmedAsync();
            _locks.Held.ShouldBe(["report"]);
            _runs.Count.ShouldBe(attempt);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1", "00:01 #2", "00:01 #3"]);
        server.Log.Count("Job 'report' is abandoned for 2030-01-01 00:01:00Z, because 3 attempts failed").ShouldBe(1);
    }

    [Fact]
    public async Task A_server_that_stops_leaves_its_run_to_the_next_one_without_using_up_an_attempt()
    {
        await using var old = await StartAsync(
            (run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), Task.Delay(Timeout.Infinite, cancellationToken)));
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");
        await using var deployed = await StartAsync();

        await old.StopAsync();

        await UntilDueAsync(2, deployed);
        _runs.ShouldBe(["00:01 #1", "00:01 #1"]);
        old.Log.Count("failed").ShouldBe(0);
    }

    [Fact]
    public async Task An_occurrence_during_an_outage_runs_afterwards_even_if_it_is_the_first()
    {
        var outage = _locks.Fail("report");
        await using var server = await StartAsync();
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(35));
        await _time.UntilArmedAsync();
        server.Log.Count("cannot run job 'report' now").ShouldBeGreaterThan(0);
        server.ReadMetrics().ShouldHaveSingleItem().ShouldEndWith(" 0");

        outage.Dispose();
        _time.Advance(TimeSpan.FromSeconds(30));

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task An_outage_at_the_end_of_a_run_does_not_repeat_the_work()
    {
        IDisposable? outage = null;
        await using var server = await StartAsync((run, cancellationToken) =>
        {
            outage = _locks.Fail("report");
            return Succeed(run, cancellationToken);
        });
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _locks.History.Any(one => one.Kind == LockEventKind.Unavailable), "the completion has failed");
        await _time.UntilArmedAsync();

        outage!.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task Work_that_hangs_beyond_its_lease_does_not_stop_the_schedule()
    {
        var never = new TaskCompletionSource();
        await using var server = await StartAsync(
            (run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), run.Attempt == 1 ? never.Task : Task.CompletedTask));
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");

        // The three timers detect a hang, an ignored cancellation, and the timeout for the work to stop.
        _locks.Lose("report");
        await _time.UntilArmedAsync(3);
        _time.Advance(TimeSpan.FromSeconds(30));

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1", "00:01 #2"]);
        server.Log.Count("in attempt 1 of 3").ShouldBe(1);
        server.Log.Count("after its cancellation").ShouldBe(1);
    }

    [Fact]
    public async Task A_run_under_a_wrong_date_of_the_store_is_an_error_and_no_success()
    {
        _time.StepWallClock(TimeSpan.FromDays(30));
        await _locks.Job("report").RunOnceAsync(Midnight.AddDays(30), Succeed);
        _time.StepWallClock(TimeSpan.FromDays(-30));

        await using var server = await StartAsync();

        await Eventually.BecomesTrueAsync(
            () => server.Log.Count("has started 2030-01-31 00:00:00Z, but the store's time is 2030-01-01") == 1, "the error is logged");
        server.ReadMetrics().ShouldHaveSingleItem().ShouldEndWith(" 0");
    }

    [Fact]
    public void A_server_forgets_a_wrong_date_with_the_record()
    {
        var planner = new CronPlanner(new JobScheduler("Shop"), CronSchedule.Parse(EachMinute, "UTC"), MissedRuns.RunLatest);
        planner.Settle(Midnight.AddDays(30));

        planner.Next(new JobStatus(Midnight, null, 0, null, null), since: Midnight).Occurrence.ShouldBe(Midnight + Minute);
    }
}
