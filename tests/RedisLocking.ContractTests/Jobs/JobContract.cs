using RedisLocking.ContractTests.Providers;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Jobs;

/// <summary>Defines the contract of jobs, which run once for each occurrence.</summary>
public abstract partial class JobContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Tuesday = Monday.AddDays(1);

    private IDistributedJob Job => Locks.Job("report");

    private IDistributedJob OtherJob => OtherLocks.Job("report");

    [Fact]
    public async Task Late_instance_skips_a_completed_occurrence_and_runs_the_next_one()
    {
        (await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        // The same instant in another time zone is the same occurrence.
        (await OtherJob.RunOnceAsync(Monday.ToOffset(TimeSpan.FromHours(9)), MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);
        (await OtherJob.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
        (await Job.RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.Superseded);
        (await Locks.Job("other").RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Exactly_one_concurrent_caller_runs_each_occurrence()
    {
        for (var day = 0; day < 10; day++)
        {
            var occurrence = Monday.AddDays(day);
            var runs = 0;

            var calls = Enumerable.Range(0, 8).Select(caller => Task.Run(() =>
            {
                var job = caller % 2 == 0 ? Job : OtherJob;
                return job.RunOnceAsync(occurrence, (_, _) =>
                {
                    Interlocked.Increment(ref runs);
                    return Task.CompletedTask;
                });
            }));
            var outcomes = await Task.WhenAll(calls).WithTestTimeout();

            runs.ShouldBe(1);
            outcomes.Order().ShouldBe([JobOutcome.Completed, .. Enumerable.Repeat(JobOutcome.AlreadyCompleted, 7)]);
        }
    }

    [Fact]
    public async Task Run_holds_the_mutex_of_the_job_and_a_call_without_a_wait_returns_Busy()
    {
        var first = await StartRunAsync(Job, Tuesday);

        (await OtherLocks.Mutex("report").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.Job("report", new() { Wait = TimeSpan.Zero }).RunOnceAsync(Tuesday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.Busy);
        (await OtherJob.RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.Superseded);

        first.Work.SetResult();
        (await first.Outcome.WithTestTimeout()).ShouldBe(JobOutcome.Completed);
        (await Administration.FindAsync("report").WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Job_status_reports_the_last_started_and_completed_occurrences()
    {
        var before = await OtherJob.GetStatusAsync().WithTestTimeout();
        before.ShouldBe(new JobStatus(before.Now, LastStarted: null, Attempts: 0, LastCompleted: null, LastSuccess: null));

        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();
        await Should.ThrowAsync<IOException>(() => Job.RunOnceAsync(Tuesday, Fail));

        var after = await OtherJob.GetStatusAsync().WithTestTimeout();
        after.LastStarted.ShouldBe(Tuesday);
        after.Attempts.ShouldBe(1);
        after.LastCompleted.ShouldBe(Monday);
        after.LastSuccess.ShouldNotBeNull().ShouldBeInRange(before.Now, after.Now);
    }

    [TimedFact]
    public async Task First_registration_time_is_kept_and_does_not_count_as_a_run()
    {
        var first = await Job.RegisterAsync().WithTestTimeout();
        first.Registered.ShouldBe(first.Now);
        first.LastStarted.ShouldBeNull();
        first.LastSuccess.ShouldBeNull();

        // Let time pass, so that a second registration would have a different time.
        await Provider.PassAsync(TimeSpan.FromMilliseconds(5));

        (await OtherJob.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        var second = await OtherJob.RegisterAsync().WithTestTimeout();
        second.Registered.ShouldBe(first.Now);
        second.LastCompleted.ShouldBe(Monday);
    }

    [Fact]
    public async Task Job_record_keeps_the_last_scheduler_and_the_scheduler_of_the_last_attempt()
    {
        var shop = new JobScheduler("Shöp") { Environment = "Staging", Schedule = "0 2 * * * (UTC)" };
        var billing = new JobScheduler("Billing");
        await Locks.Job("report", new() { Scheduler = shop }).RecordSchedulerAsync(Monday).AsTask().WithTestTimeout();
        await Locks.Job("report", new() { Scheduler = billing }).RunOnceAsync(Tuesday, Succeed).WithTestTimeout();

        var status = await OtherJob.GetStatusAsync().WithTestTimeout();

        status.Scheduler.ShouldBe(shop);
        status.ScheduledSince.ShouldBe(Monday);
        status.StartedBy.ShouldBe(billing);
    }

    [Fact]
    public async Task MinHold_applies_after_a_run_but_not_after_a_call_that_runs_nothing()
    {
        var options = new JobOptions { MaxAttempts = 1, Lease = new() { MinHold = TimeSpan.FromHours(1) } };
        await Should.ThrowAsync<IOException>(() => Job.RunOnceAsync(Monday, Fail));

        (await Locks.Job("report", options).RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.GivenUp);
        (await OtherLocks.Job("report", options).RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        (await Locks.Mutex("report").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Unix_epoch_is_rejected_once_the_job_has_had_a_real_occurrence()
    {
        (await Job.RunOnceAsync(DateTimeOffset.UnixEpoch, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Job.RunOnceAsync(DateTimeOffset.UnixEpoch, MustNotRun))).Message.ShouldContain(
            "the scheduler did not specify one");
    }

    [Fact]
    public async Task The_work_finds_its_lease_through_the_accessor()
    {
        ILockLease? leaseOfRun = null;
        ILockLease? leaseOfAccessor = null;

        await Job.RunOnceAsync(Monday, (run, _) =>
        {
            leaseOfRun = run.Lease;
            leaseOfAccessor = new LockLeaseAccessor().Lease;
            return Task.CompletedTask;
        }).WithTestTimeout();

        leaseOfAccessor.ShouldNotBeNull().ShouldBeSameAs(leaseOfRun);
    }

    [Fact]
    public async Task Occurrence_with_fractional_seconds_or_the_default_value_is_rejected()
    {
        foreach (var occurrence in new[] { Monday.AddMilliseconds(1), default })
            (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Job.RunOnceAsync(occurrence, MustNotRun)))
                .Message.ShouldContain("the time at which the work was due, in whole seconds");
    }

    [Fact]
    public async Task Occurrence_too_far_in_the_future_is_rejected()
    {
        var storeTime = (await Job.GetStatusAsync().WithTestTimeout()).Now;
        var now = DateTimeOffset.FromUnixTimeSeconds(storeTime.ToUnixTimeSeconds()); // An occurrence must be in whole seconds.

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Job.RunOnceAsync(now.AddHours(1), MustNotRun)))
            .Message.ShouldContain("at most 10 minutes ahead");

        (await OtherJob.RunOnceAsync(now.AddMinutes(9), Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public void Invalid_job_options_are_rejected()
    {
        Should.Throw<ArgumentOutOfRangeException>(() => Locks.Job("report", new() { MaxAttempts = 0 })).Message.ShouldContain("1 or more");
        Should.Throw<ArgumentOutOfRangeException>(() => Locks.Job("report", new() { Wait = TimeSpan.FromSeconds(-1) })).Message.ShouldContain("0 or more");
        Should.Throw<ArgumentException>(() => new JobScheduler("shop") { Schedule = "a\nb" }).Message.ShouldContain("without control characters");
        Should.Throw<ArgumentException>(() => Locks.Job("report", new() { Lease = new() { ShareHeld = true } }))
            .Message.ShouldContain("would not exclude each other");
    }

    private static Task Succeed(JobRun run, CancellationToken cancellationToken) => Task.CompletedTask;

    private static Task Fail(JobRun run, CancellationToken cancellationToken) => throw new IOException("The database is unavailable.");

    private static Task MustNotRun(JobRun run, CancellationToken cancellationToken) =>
        throw new InvalidOperationException($"The work ran for {run.Occurrence:u}.");

    /// <summary>Starts a run that ignores its cancellation token and continues until the test completes it.</summary>
    private static async Task<PendingRun> StartRunAsync(IDistributedJob job, DateTimeOffset occurrence)
    {
        var started = new TaskCompletionSource<JobRun>(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var outcome = job.RunOnceAsync(occurrence, (run, _) =>
        {
            started.SetResult(run);
            return work.Task;
        });
        var startedRun = await started.Task.WithTestTimeout();
        return new PendingRun(startedRun, work, outcome);
    }

    /// <summary>Represents a run whose work has started.</summary>
    /// <param name="Run">The run that the job passed to the work.</param>
    /// <param name="Work">Completes or fails the work.</param>
    /// <param name="Outcome">The task that RunOnceAsync returned.</param>
    private sealed record PendingRun(JobRun Run, TaskCompletionSource Work, Task<JobOutcome> Outcome);
}
