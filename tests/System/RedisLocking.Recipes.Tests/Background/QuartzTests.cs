using Quartz;
using RedisLocking.Jobs;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the documented Quartz job on two independent schedulers.</summary>
public sealed class QuartzTests
{
    [Fact]
    public async Task Quartz_runs_each_occurrence_once_even_if_the_second_scheduler_is_late()
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var earlyJob = new RecordingJobFactory(new NightlyReport(locks, reports));
        var lateJob = new RecordingJobFactory(new NightlyReport(locks, reports));
        var firstScheduler = await ScheduleAsync(earlyJob);
        var secondScheduler = await ScheduleAsync(lateJob);
        try
        {
            await firstScheduler.Start();
            await Eventually.BecomesTrueAsync(() => reports.Occurrences.Count >= 2, "the first scheduler has run twice");
            await secondScheduler.Start();
            await Eventually.BecomesTrueAsync(
                () => lateJob.Completed.Intersect(earlyJob.Completed).Count() >= 2, "the second scheduler has fired for the same occurrences");
        }
        finally
        {
            await ShutDownAsync(firstScheduler, secondScheduler);
        }

        reports.Occurrences.ShouldBeUnique();
        reports.Occurrences.ShouldBeSubsetOf(earlyJob.Completed.Union(lateJob.Completed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Waiting_Quartz_scheduler_takes_over_after_an_interruption_or_a_failure(bool interrupts)
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var write = reports.Faults.PauseNext();

        // The second scheduler is created first, so that it has every occurrence of the first scheduler.
        var second = await ScheduleAsync(new RecordingJobFactory(new NightlyReport(locks, reports)));
        var first = await ScheduleAsync(new RecordingJobFactory(new NightlyReport(locks, reports)));
        await first.Start();
        await write.WaitUntilReachedAsync();
        var interrupted = (await locks.Job("nightly-report").GetStatusAsync()).LastStarted!.Value;
        await second.Start();
        await Eventually.BecomesTrueAsync(async () => await locks.Administration.FindAsync("nightly-report") is { Waiters: 1 }, "the scheduler waits");

        await first.Standby();
        if (interrupts)
            await first.Interrupt(new JobKey("report"));
        else
            write.Fail();

        await Eventually.BecomesTrueAsync(() => reports.Occurrences.Contains(interrupted), "the interrupted occurrence is complete");
        await ShutDownAsync(first, second);
        reports.Occurrences.ShouldBeUnique();
    }

    [Fact]
    public async Task Manually_triggered_Quartz_job_runs()
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var job = new RecordingJobFactory(new NightlyReport(locks, reports));
        var scheduler = await ScheduleAsync(job, "0 0 0 1 1 ? 2099");
        await scheduler.Start();

        await scheduler.TriggerJob(new JobKey("report"));

        await Eventually.BecomesTrueAsync(() => !job.Completed.IsEmpty, "the job has completed");
        await scheduler.Shutdown(waitForJobsToComplete: true);
        reports.Occurrences.ShouldHaveSingleItem();
    }

    private static async Task<IScheduler> ScheduleAsync(RecordingJobFactory jobs, string schedule = "* * * * * ?")
    {
        var scheduler = await jobs.CreateSchedulerAsync();
        var trigger = TriggerBuilder.Create()
            .WithCronSchedule(schedule, cron => cron.WithMisfireInstruction(CronTriggerMisfireInstruction.IgnoreMisfires))
            .Build();
        await scheduler.ScheduleJob(JobBuilder.Create<NightlyReport>().WithIdentity("report").Build(), trigger);
        return scheduler;
    }

    private static Task ShutDownAsync(params IScheduler[] schedulers) =>
        Task.WhenAll(schedulers.Select(scheduler => scheduler.Shutdown(waitForJobsToComplete: true).AsTask()));

    #region quartz-job
    [DisallowConcurrentExecution]   // Runs missed occurrences in order.
    public sealed class NightlyReport(ILockProvider locks, WrittenReports reports) : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
        {
            // After TriggerJob, the time has a fraction of a second.
            var due = DateTimeOffset.FromUnixTimeSeconds(context.ScheduledFireTimeUtc!.Value.ToUnixTimeSeconds());

            // By default, Quartz doesn't cancel this token at shutdown. Don't link it to ApplicationStopping.
            var outcome = await locks.Job("nightly-report").RunOnceAsync(due, (run, ct) => reports.WriteAsync(run, ct), cancellationToken);
            if (outcome == JobOutcome.GivenUp)
                throw new JobExecutionException("All attempts have failed.");
        }
    }
    #endregion
}
