using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    // One timer renews the job's name, and the other is the delay.
    private const int TimersDuringRetryDelay = 2;

    [Fact]
    public async Task Failing_job_is_retried_after_the_delay_and_then_abandoned_until_its_next_occurrence()
    {
        await using var server = await CronServer.StartAsync(_locks, _time, "1,5 * * * *", (run, _) => throw new IOException(Record(run)));
        await _time.UntilArmedAsync();

        _time.Advance(TimeUntilFirstMinute);
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            await Eventually.BecomesTrueAsync(() => server.Log.Count($"in attempt {attempt} of 3") == 1, "the failure is logged");
            await _time.UntilArmedAsync(TimersDuringRetryDelay);
            _locks.Held.ShouldBe(["report"]);
            _runs.Count.ShouldBe(attempt);
            _time.Advance(TimeSpan.FromSeconds(30)); // The default RetryDelay.
        }

        await WaitUntilNextDueAsync(5, server);
        _runs.ShouldBe(["00:01 #1", "00:01 #2", "00:01 #3"]);
        server.Log.Count("Job 'report' is abandoned for 2030-01-01 00:01:00Z, because 3 attempts failed").ShouldBe(1);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, 60)]
    [InlineData(MissedRuns.Skip, 60)]
    [InlineData(MissedRuns.RunAll, 300)]
    public async Task Retry_delay_ends_at_the_next_occurrence_except_with_RunAll(MissedRuns rule, int expectedDelaySeconds)
    {
        var retriedAt = new TaskCompletionSource<DateTimeOffset>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await CronServer.StartAsync(_locks, _time, EachMinute, FailOnce, options =>
        {
            options.MissedRuns = rule;
            options.RetryDelay = 5 * Minute;
        });
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => server.Log.Count("in attempt 1 of 3") == 1, "the failure is logged");
        await _time.UntilArmedAsync(TimersDuringRetryDelay);

        _time.Advance(TimeSpan.FromSeconds(expectedDelaySeconds - 1));
        _time.ArmedTimers.ShouldBe(TimersDuringRetryDelay);
        _locks.Held.ShouldBe(["report"]);
        _time.Advance(TimeSpan.FromSeconds(1));

        (await retriedAt.Task.WithTestTimeout()).ShouldBe(Midnight + Minute + TimeSpan.FromSeconds(expectedDelaySeconds));
        _runs.Take(2).ShouldBe(["00:01 #1", "00:01 #2"]);

        Task FailOnce(JobRun run, CancellationToken cancellationToken)
        {
            if (Record(run) == "00:01 #1")
                throw new IOException("The mail server is unavailable.");

            retriedAt.TrySetResult(_time.GetUtcNow());
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cancellation_token_of_a_job_is_canceled_before_the_release_when_its_method_completes(bool throws)
    {
        var heldAtCancellation = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await StartAsync((_, cancellationToken) =>
        {
            cancellationToken.Register(() => heldAtCancellation.SetResult(_locks.Held.Count == 1));
            cancellationToken.Register(() => throw new IOException("A callback of the application has failed."));
            return throws ? throw new IOException("The job has failed.") : Task.CompletedTask;
        });
        await _time.UntilArmedAsync();

        _time.Advance(TimeUntilFirstMinute);

        (await heldAtCancellation.Task.WithTestTimeout()).ShouldBeTrue();
        var outcome = throws ? "in attempt 1 of 3" : "has completed job";
        await Eventually.BecomesTrueAsync(() => server.Log.Count(outcome) == 1, "the outcome is logged");
    }

    [Fact]
    public async Task Default_attempts_outlast_a_lock_that_a_crashed_process_holds()
    {
        Task Work(JobRun run, CancellationToken cancellationToken) =>
            _locks.Mutex("account").RunAsync(TimeSpan.Zero, (_, _) => Succeed(run, cancellationToken), cancellationToken);
        await using var server = await CronServer.StartAsync(_locks, _time, "1,5 * * * *", Work);
        await _time.UntilArmedAsync();

        // A detached lease isn't renewed, like the lease of a crashed process. This one expires just after the second attempt.
        var crashed = await _locks.Mutex("account").AcquireAsync(TimeSpan.Zero);
        await crashed.DetachAsync(TimeUntilFirstMinute + LeaseOptions.DefaultTtl + TimeSpan.FromSeconds(1));
        _time.Advance(TimeUntilFirstMinute);
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            await Eventually.BecomesTrueAsync(() => server.Log.Count($"in attempt {attempt} of 3") == 1, "the failure is logged");
            await _time.UntilArmedAsync(TimersDuringRetryDelay + 1);
            _time.Advance(new CronJobOptions().RetryDelay);
        }

        await WaitUntilNextDueAsync(5, server);
        _runs.ShouldBe(["00:01 #3"]);
    }

    [Fact]
    public async Task Run_of_a_stopped_instance_is_resumed_by_another_without_using_up_an_attempt()
    {
        await using var old = await StartAsync(
            (run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), Task.Delay(Timeout.Infinite, cancellationToken)));
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");
        await using var deployed = await StartAsync();

        await old.StopAsync();

        await WaitUntilNextDueAsync(2, deployed);
        _runs.ShouldBe(["00:01 #1", "00:01 #1"]);
        old.Log.Count("failed").ShouldBe(0);
    }

    [Fact]
    public async Task First_occurrence_runs_after_an_outage_in_which_it_was_due()
    {
        var outage = _locks.Fail("report");
        await using var server = await StartAsync();
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute + TimeSpan.FromSeconds(5));
        await _time.UntilArmedAsync();
        server.Log.Count("cannot run job 'report' now").ShouldBeGreaterThan(0);
        ShouldReportNoSuccess(server);

        outage.Dispose();
        _time.Advance(TimeSpan.FromSeconds(30));

        await WaitUntilNextDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task Outage_at_the_completion_of_a_run_does_not_run_the_job_again()
    {
        IDisposable? outage = null;
        await using var server = await StartAsync((run, cancellationToken) =>
        {
            outage = _locks.Fail("report");
            return Succeed(run, cancellationToken);
        });
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _locks.History.Any(entry => entry.Kind == LockEventKind.Unavailable), "the completion has failed");
        await _time.UntilArmedAsync(TimersDuringRetryDelay);

        outage!.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));

        await WaitUntilNextDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task Job_that_hangs_after_losing_its_lease_does_not_block_the_schedule()
    {
        var hangingWork = new TaskCompletionSource();
        await using var server = await StartAsync(
            (run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), run.Attempt == 1 ? hangingWork.Task : Task.CompletedTask));
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");

        // The four timers renew the job's name, and detect a hang, an ignored cancellation, and the timeout for the work to stop.
        _locks.Lose("report");
        await _time.UntilArmedAsync(4);
        _time.Advance(TimeSpan.FromSeconds(30));

        await WaitUntilNextDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1", "00:01 #2"]);
        server.Log.Count("in attempt 1 of 3").ShouldBe(1);
        server.Log.Count("after its cancellation").ShouldBe(1);
    }

    [Fact]
    public async Task Run_with_a_future_date_logs_an_error_and_is_not_reported_as_a_success()
    {
        // Record a run while the clock is 30 days ahead, and then correct the clock.
        _time.StepWallClock(TimeSpan.FromDays(30));
        await _locks.Job("report").RunOnceAsync(Midnight.AddDays(30), Succeed);
        _time.StepWallClock(TimeSpan.FromDays(-30));

        await using var server = await StartAsync();

        await Eventually.BecomesTrueAsync(
            () => server.Log.Count("shows a run for 2030-01-31 00:00:00Z, but the store's time is 2030-01-01") == 1, "the error is logged");
        ShouldReportNoSuccess(server);
    }

    [Fact]
    public void Planner_discards_a_future_occurrence_after_the_job_record_is_deleted()
    {
        var planner = new CronPlanner(new JobScheduler("Shop"), CronSchedule.Parse(EachMinute, "UTC"), MissedRuns.RunLatest);
        planner.MarkFinished(Midnight.AddDays(30));

        var emptyRecord = new JobStatus(Midnight, LastStarted: null, Attempts: 0, LastCompleted: null, LastSuccess: null);
        planner.SelectNext(emptyRecord, since: Midnight).Occurrence.ShouldBe(Midnight + Minute);
    }

    // The only metric is the time of the last success, which is 0 if there is none.
    private static void ShouldReportNoSuccess(CronServer server) => server.ReadMetrics().ShouldHaveSingleItem().ShouldEndWith(" 0");
}
