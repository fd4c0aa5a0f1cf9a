using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Locks;
using RedisLocking.Hosting.Tests.Deployments;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

// Covers how a requested run interacts with the schedule. RequestedRunContract covers its states on every provider.
public sealed partial class CronJobTests
{
    private const string Requested = "requested";

    [Theory]
    [InlineData(MissedRuns.RunLatest, false), InlineData(MissedRuns.RunLatest, true)]
    [InlineData(MissedRuns.RunAll, false)]
    [InlineData(MissedRuns.Skip, false), InlineData(MissedRuns.Skip, true)]
    public async Task Occurrences_that_are_due_during_a_requested_run_all_run_afterward(MissedRuns rule, bool fails)
    {
        var requestedWork = new TaskCompletionSource();
        await RequestBeforeStartAsync(EachMinute);
        await using var running = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);
        await Eventually.BecomesTrueAsync(() => !_runs.IsEmpty, "the requested run has started");

        _time.Advance(9.25 * Minute);
        await using var joining = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);
        OverdueJobs.IsOverdue((await _locks.Administration.ListJobsAsync()).Jobs.Single()).ShouldBe(false);
        _runs.ShouldBe([Requested]);
        if (fails)
            requestedWork.SetException(new IOException("The database is unavailable."));
        else
            requestedWork.SetResult();

        await WaitUntilNextDueAsync(10, running, joining);
        _runs.ShouldBe([Requested, .. Enumerable.Range(1, 9).Select(minute => $"00:0{minute} #1")]);
        running.Log.Count("skips its missed occurrences").ShouldBe(0);
        running.Log.Count("in attempt 1 of 1").ShouldBe(fails ? 1 : 0);

        Task Work(JobRun run, CancellationToken cancellationToken) => RecordAndWaitIfRequested(run, requestedWork.Task);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, "00:01 #1", "00:03 #1", Requested, "00:04 #1", "00:05 #1")]
    [InlineData(MissedRuns.RunAll, "00:01 #1", "00:02 #1", Requested, "00:03 #1", "00:04 #1", "00:05 #1")]
    [InlineData(MissedRuns.Skip, "00:01 #1", Requested, "00:04 #1", "00:05 #1")]
    public async Task Request_during_a_long_scheduled_run_waits_and_does_not_change_which_occurrences_are_missed(MissedRuns rule, params string[] expected)
    {
        var scheduledWork = new TaskCompletionSource();
        var requestedWork = new TaskCompletionSource();
        await using var server = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the scheduled run has started");

        // The scheduled run lasts until 00:03:15, and the requested run until 00:05:15.
        (await _locks.Administration.RequestJobRunAsync("report")).ShouldBe(JobRunRequestOutcome.Accepted);
        _time.Advance(2.25 * Minute);
        _runs.Count.ShouldBe(1);
        scheduledWork.SetResult();
        await Eventually.BecomesTrueAsync(() => _runs.Contains(Requested), "the requested run has started");
        _time.Advance(2 * Minute);
        requestedWork.SetResult();

        await WaitUntilNextDueAsync(6, server);
        _runs.ShouldBe(expected);

        Task Work(JobRun run, CancellationToken cancellationToken) => Task.WhenAll(RecordAndWaitIfRequested(run, requestedWork.Task), scheduledWork.Task);
    }

    [Fact]
    public async Task Occurrences_that_are_missed_after_a_requested_run_are_still_skipped()
    {
        await RequestBeforeStartAsync(EachMinute);
        await using (var previous = await StartAsync(RecordAnyRun))
            await WaitUntilNextDueAsync(1, previous);
        _time.Advance(5 * Minute);

        await using var restarted = await StartAsync(RecordAnyRun);

        await WaitUntilNextDueAsync(6, restarted);
        _runs.ShouldBe([Requested, "00:05 #1"]);
    }

    [Theory]
    [InlineData(59, RequestedRunState.Succeeded, 1)]
    [InlineData(60, RequestedRunState.Expired, 0)]
    public async Task Request_that_no_instance_starts_expires_after_an_hour(int minutesLater, RequestedRunState expected, int runCount)
    {
        await RequestBeforeStartAsync("0 2 * * *");
        _time.Advance(minutesLater * Minute);

        await using var server = await CronServer.StartAsync(_locks, _time, "0 2 * * *", RecordAnyRun);

        await WaitUntilNextDueAsync(120, server);
        (await _locks.Job("report").GetStatusAsync()).LastRequestedRun.ShouldNotBeNull().State.ShouldBe(expected);
        _runs.Count.ShouldBe(runCount);
    }

    [Fact]
    public async Task Requested_run_starts_within_a_minute_with_a_fence_a_span_log_entries_and_a_duration()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RedisLocking",
            Sample = (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        Activity? span = null;
        var fence = new RecordingFence();
        var time = new SleepDetectingClock(_time);
        await using var server = await CronServer.StartAsync(
            _locks, time, "0 2 * * *", Work, build: builder => builder.Services.AddTestLocking(_locks).AddSingleton<IWorkFence>(fence));
        using var measurements = new Measurements(server.Meters);
        await time.Asleep.WithTestTimeout();

        await _locks.Administration.RequestJobRunAsync("report");
        _time.Advance(Minute);

        await Eventually.BecomesTrueAsync(() => server.Log.Count("has completed job 'report' for 2030-01-01 00:00:30Z") == 1, "the run has completed");
        server.Log.Count("runs job 'report' for 2030-01-01 00:00:30Z, attempt 1").ShouldBe(1);
        server.Log.Count("is an extra run that an operator has requested").ShouldBe(1);
        fence.Lease.ShouldNotBeNull().Name.Value.ShouldBe("report");
        span.ShouldNotBeNull().TagObjects.Select(tag => tag.Value).ShouldBe(["report", "2030-01-01T00:00:30Z", 1, true, "succeeded"]);
        measurements.Count("redislocking.job.duration", "redislocking.job.name=report redislocking.job.outcome=succeeded").ShouldBe(1);

        Task Work(JobRun run, CancellationToken cancellationToken)
        {
            span = Activity.Current;
            return Task.CompletedTask;
        }
    }

    private async Task RequestBeforeStartAsync(string cron)
    {
        await using (var previous = await CronServer.StartAsync(_locks, _time, cron, Succeed))
            await Eventually.BecomesTrueAsync(() => previous.Log.Count("next due") == 1, "the schedule is recorded");
        (await _locks.Administration.RequestJobRunAsync("report")).ShouldBe(JobRunRequestOutcome.Accepted);
    }

    private Task RecordAnyRun(JobRun run, CancellationToken cancellationToken) => RecordAndWaitIfRequested(run, Task.CompletedTask);

    private Task RecordAndWaitIfRequested(JobRun run, Task requestedWork)
    {
        if (!run.IsRequested)
            return Succeed(run, CancellationToken.None);

        _runs.Enqueue(Requested);
        return requestedWork;
    }

    private sealed class RecordingFence : IWorkFence
    {
        public IWorkFence Unfenced => new RecordingFence();

        public ILockLease? Lease { get; private set; }

        public Task RunAsync(string name, ILockLease lease, Func<Task> work)
        {
            Lease = lease;
            return work();
        }
    }
}
