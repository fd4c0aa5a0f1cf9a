using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Jobs;

public abstract partial class JobContract<TFixture>
{
    [Fact]
    public async Task Waiting_instance_takes_over_a_run_that_fails()
    {
        var first = await StartRunAsync(Job, Monday);
        var takeover = StartRunAsync(OtherJob, Monday);

        first.Work.SetException(new IOException());

        await Should.ThrowAsync<IOException>(first.Outcome);
        var second = await takeover;
        second.Run.Occurrence.ShouldBe(Monday);
        second.Run.Attempt.ShouldBe(2);
        second.Work.SetResult();
        (await second.Outcome.WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task A_run_whose_lease_was_lost_records_nothing_and_starts_again_with_a_greater_token()
    {
        var first = await StartRunAsync(Job, Monday);
        await OtherAdministration.ForceReleaseAsync("report").WithTestTimeout();
        var second = await StartRunAsync(OtherJob, Monday);

        first.Work.SetResult();

        await Should.ThrowAsync<LockLostException>(first.Outcome);
        (await Job.GetStatusAsync().WithTestTimeout()).LastCompleted.ShouldBeNull();
        second.Run.FencingToken.ShouldBeGreaterThan(first.Run.FencingToken);
        second.Work.SetResult();
        (await second.Outcome.WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Occurrence_is_given_up_after_MaxAttempts_across_instances_and_the_next_one_starts_fresh()
    {
        // Use up the default of three attempts.
        foreach (var job in new[] { Job, OtherJob, Job })
            await Should.ThrowAsync<IOException>(() => job.RunOnceAsync(Monday, Fail));

        (await OtherJob.RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.GivenUp);

        var next = await StartRunAsync(OtherJob, Tuesday);
        next.Run.Attempt.ShouldBe(1);
        next.Work.SetResult();
        await next.Outcome.WithTestTimeout();
    }

    [Fact]
    public async Task Greater_MaxAttempts_lets_an_occurrence_that_was_given_up_run_again()
    {
        var singleAttemptJob = Locks.Job("report", new() { MaxAttempts = 1 });
        await Should.ThrowAsync<IOException>(() => singleAttemptJob.RunOnceAsync(Monday, Fail));
        (await singleAttemptJob.RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.GivenUp);

        (await OtherJob.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Run_that_its_caller_cancels_does_not_count_as_an_attempt()
    {
        var singleAttemptJob = Locks.Job("report", new() { MaxAttempts = 1 });
        using var stop = new CancellationTokenSource();

        await Should.ThrowAsync<OperationCanceledException>(() => singleAttemptJob.RunOnceAsync(
            Monday,
            async (_, cancellationToken) =>
            {
                await stop.CancelAsync();
                await Task.Delay(Timeout.Infinite, cancellationToken);
            },
            stop.Token));

        (await singleAttemptJob.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Canceled_attempt_is_reverted_before_its_work_stops_and_counts_again_if_the_work_completes()
    {
        await Should.ThrowAsync<IOException>(() => Job.RunOnceAsync(Monday, Fail));
        using var stop = new CancellationTokenSource();

        var outcome = Job.RunOnceAsync(
            Monday,
            async (_, _) =>
            {
                await stop.CancelAsync();
                await Eventually.BecomesTrueAsync(async () => await GetAttemptsAsync() == 1, "the second attempt is reverted");
            },
            stop.Token);

        (await outcome.WithTestTimeout()).ShouldBe(JobOutcome.Completed);
        (await GetAttemptsAsync()).ShouldBe(2);
        await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout();
        (await GetAttemptsAsync()).ShouldBe(1);

        async Task<int> GetAttemptsAsync() => (await OtherJob.GetStatusAsync()).Attempts;
    }

    [Fact]
    public async Task Work_that_finishes_despite_cancellation_is_recorded_as_complete()
    {
        using var stop = new CancellationTokenSource();

        (await Job.RunOnceAsync(Monday, (_, _) => stop.CancelAsync(), stop.Token).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        (await OtherJob.RunOnceAsync(Monday, MustNotRun).WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);
    }
}
