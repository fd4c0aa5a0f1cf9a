using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.ContractTests.Providers;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Jobs;

/// <summary>Defines the contract of the extra runs that an operator requests, with hosts that sleep until the test wakes them.</summary>
public abstract class RequestedRunContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private const string Name = "report";

    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);
    private static readonly JobScheduler Crontab = new("backup.sh") { Schedule = "0 2 * * * (UTC)" };

    private readonly ConcurrentQueue<JobRun> _runs = new();
    private Func<CancellationToken, Task> _work = static _ => Task.CompletedTask;

    [Fact]
    public async Task Two_requests_cause_one_run_on_two_instances_and_leave_the_schedule_unchanged()
    {
        await using var first = await StartAsync(Locks);
        await using var second = await StartAsync(OtherLocks);
        var before = await GetStatusAsync();
        before.LastRequestedRun.ShouldBeNull();

        (await Administration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.Accepted);
        (await OtherAdministration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.Accepted);
        var requested = (await GetStatusAsync()).LastRequestedRun.ShouldNotBeNull();
        requested.ShouldBe(new RequestedRun(RequestedRunState.Requested, requested.RequestedAt, StartedAt: null, FinishedAt: null));
        var after = await WakeUntilAsync(RequestedRunState.Succeeded, first, second);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        var run = _runs.ShouldHaveSingleItem();
        run.IsRequested.ShouldBeTrue();
        run.Attempt.ShouldBe(1);
        run.Occurrence.ShouldBe(requested.RequestedAt, tolerance: TimeSpan.FromMilliseconds(1));
        run.Occurrence.Millisecond.ShouldNotBe(0);
        DateTimeOffset?[] times = [before.Now, requested.RequestedAt, after.LastRequestedRun!.StartedAt, after.LastRequestedRun.FinishedAt, after.Now];
        times.ShouldBeInOrder();
        after.ShouldBe(before with { Now = after.Now, Scheduler = after.Scheduler, LastRequestedRun = after.LastRequestedRun, RequestedRunCount = 1 });
    }

    [Fact]
    public async Task Requested_run_holds_the_mutex_and_rejects_a_further_request_until_it_finishes()
    {
        var mayFinish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _work = mayFinish.Task.WaitAsync;
        await using var instance = await StartAsync(Locks);
        await Administration.RequestJobRunAsync(Name);

        var running = await WakeUntilAsync(RequestedRunState.Running, instance);

        running.LastRequestedRun!.StartedAt.ShouldNotBeNull();
        running.LastRequestedRun.FinishedAt.ShouldBeNull();
        (await OtherLocks.Job(Name, new() { Wait = TimeSpan.Zero }).RunOnceAsync(Monday, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.Busy);
        (await OtherAdministration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.Running);
        mayFinish.SetResult();
        await WakeUntilAsync(RequestedRunState.Succeeded, instance);
        _runs.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Duplicate_request_that_arrives_after_its_run_causes_no_second_run()
    {
        await using var instance = await StartAsync(Locks);
        await Administration.RequestJobRunAsync(Name, requestedRunCount: 0);
        var succeeded = await WakeUntilAsync(RequestedRunState.Succeeded, instance);

        (await Administration.RequestJobRunAsync(Name, requestedRunCount: 0)).ShouldBe(JobRunRequestOutcome.CountChanged);
        (await GetStatusAsync()).LastRequestedRun.ShouldBe(succeeded.LastRequestedRun);

        (await Administration.RequestJobRunAsync(Name, requestedRunCount: 1)).ShouldBe(JobRunRequestOutcome.Accepted);
        (await GetStatusAsync()).LastRequestedRun.ShouldNotBeNull().FinishedAt.ShouldBeNull();
        (await WakeUntilAsync(RequestedRunState.Succeeded, instance)).RequestedRunCount.ShouldBe(2);
        _runs.Select(run => run.FencingToken).Distinct().Count().ShouldBe(2);
    }

    [Fact]
    public async Task Requested_run_that_fails_is_not_retried()
    {
        _work = static _ => throw new IOException("The database is unavailable.");
        await using var instance = await StartAsync(Locks);
        await Administration.RequestJobRunAsync(Name);

        var failed = await WakeUntilAsync(RequestedRunState.Failed, instance);

        failed.LastRequestedRun!.FinishedAt.ShouldNotBeNull();
        await ShouldNotRunAgainAsync(failed);
    }

    [Fact]
    public async Task Requested_run_that_a_shutdown_cancels_is_interrupted_even_if_its_work_returns()
    {
        _work = WaitForCancellationAsync;
        await using var instance = await StartAsync(Locks);
        await Administration.RequestJobRunAsync(Name);
        await WakeUntilAsync(RequestedRunState.Running, instance);

        await instance.StopAsync();

        var interrupted = await WakeUntilAsync(RequestedRunState.Interrupted);
        interrupted.LastRequestedRun!.FinishedAt.ShouldNotBeNull();
        await ShouldNotRunAgainAsync(interrupted);
    }

    [Fact]
    public async Task Requested_run_that_loses_its_lease_is_interrupted_even_if_its_work_returns()
    {
        _work = WaitForCancellationAsync;
        await using var instance = await StartAsync(Locks);
        await Administration.RequestJobRunAsync(Name);
        await WakeUntilAsync(RequestedRunState.Running, instance);
        await Eventually.BecomesTrueAsync(() => !_runs.IsEmpty, "the work has started");

        await OtherAdministration.ForceReleaseAsync(Name);
        await instance.StopAsync();

        var interrupted = await WakeUntilAsync(RequestedRunState.Interrupted);
        interrupted.LastRequestedRun!.FinishedAt.ShouldBeNull();
        await ShouldNotRunAgainAsync(interrupted);
    }

    [Fact]
    public async Task Request_between_two_deployments_is_run_by_the_next_instance()
    {
        await using var previous = await StartAsync(Locks);
        await previous.StopAsync();

        (await Administration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.Accepted);

        await using var next = await StartAsync(OtherLocks);
        await WakeUntilAsync(RequestedRunState.Succeeded);
        _runs.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Request_for_an_unknown_job_is_rejected_and_creates_no_record()
    {
        (await Administration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.UnknownJob);

        (await Administration.ListJobsAsync()).Jobs.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_for_a_job_of_another_scheduler_is_rejected(bool wasHostedBefore)
    {
        if (wasHostedBefore)
            await Locks.Job(Name, new() { Scheduler = new("Shop") { Schedule = "@daily (UTC)" } }).RecordSchedulerAsync(Monday.AddDays(-1));
        await Locks.Job(Name, new() { Scheduler = Crontab }).RunOnceAsync(Monday, (_, _) => Task.CompletedTask);

        (await Administration.RequestJobRunAsync(Name)).ShouldBe(JobRunRequestOutcome.OtherScheduler);

        (await GetStatusAsync()).LastRequestedRun.ShouldBeNull();
    }

    [Fact]
    public Task Negative_count_of_requested_runs_is_rejected() =>
        Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Administration.RequestJobRunAsync(Name, requestedRunCount: -1));

    private static async Task WaitForCancellationAsync(CancellationToken cancellationToken) =>
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<JobStatus> GetStatusAsync() => await OtherLocks.Job(Name).GetStatusAsync();

    // A new instance reads the record before it sleeps.
    private async Task ShouldNotRunAgainAsync(JobStatus finished)
    {
        await using var next = await StartAsync(OtherLocks);
        (await GetStatusAsync()).LastRequestedRun.ShouldBe(finished.LastRequestedRun);
        _runs.Count.ShouldBe(1);
    }

    private async Task<JobStatus> WakeUntilAsync(RequestedRunState state, params Instance[] instances)
    {
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                foreach (var instance in instances)
                    instance.Time.Advance(TimeSpan.FromMinutes(1));
                var status = await GetStatusAsync();
                return status.LastRequestedRun?.State == state;
            },
            $"the requested run is {state}");
        return await GetStatusAsync();
    }

    private async Task<Instance> StartAsync(ILockProvider locks)
    {
        // The schedule follows the store's clock, so select a day that isn't due during the test.
        var status = await GetStatusAsync();
        var cron = status.Now.Month is >= 4 and <= 9 ? "0 0 1 1 *" : "0 0 1 7 *";
        var time = new ManualTime();
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "Shop" });
        builder.Services.AddSingleton(locks).AddSingleton<TimeProvider>(time).AddSingleton(new Report(RunAsync));
        builder.Services.AddCronJob<Report>(Name, cron);
        var host = builder.Build();
        await host.StartAsync();
        await time.UntilArmedAsync();
        return new Instance(host, time);

        Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            _runs.Enqueue(run);
            return _work(cancellationToken);
        }
    }

    private sealed record Instance(IHost Host, ManualTime Time) : IAsyncDisposable
    {
        public Task StopAsync() => Time.AdvanceQuicklyUntilAsync(Host.StopAsync());

        public async ValueTask DisposeAsync()
        {
            await StopAsync();
            Host.Dispose();
        }
    }

    private sealed class Report(Func<JobRun, CancellationToken, Task> work) : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => work(run, cancellationToken);
    }
}
