using System.Collections.Concurrent;
using System.Collections.Specialized;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Quartz;
using Quartz.Impl;
using Quartz.Spi;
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
        var lifetime = CreateLifetime();
        var earlyJob = new RecordingJobFactory(new NightlyReport(locks, reports, lifetime));
        var lateJob = new RecordingJobFactory(new NightlyReport(locks, reports, lifetime));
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
            await Task.WhenAll(firstScheduler.Shutdown(waitForJobsToComplete: true), secondScheduler.Shutdown(waitForJobsToComplete: true));
        }

        reports.Occurrences.ShouldBeUnique();
        reports.Occurrences.ShouldBeSubsetOf(earlyJob.Completed.Union(lateJob.Completed));
    }

    [Fact]
    public async Task Quartz_scheduler_waiting_for_another_instance_stops_at_application_shutdown()
    {
        await using var locks = new InMemoryLockProvider();
        await using var running = await locks.Mutex("nightly-report").AcquireAsync(TimeSpan.Zero);
        var reports = new WrittenReports();
        var lifetime = CreateLifetime();
        var scheduler = await ScheduleAsync(new RecordingJobFactory(new NightlyReport(locks, reports, lifetime)));
        await scheduler.Start();
        await Eventually.BecomesTrueAsync(async () => await locks.Administration.FindAsync("nightly-report") is { Waiters: 1 }, "the scheduler waits");

        lifetime.StopApplication();

        await scheduler.Shutdown(waitForJobsToComplete: true).WithTestTimeout();
        reports.Occurrences.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Waiting_Quartz_scheduler_takes_over_after_a_shutdown_or_a_failure(bool shutsDown)
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var write = reports.Faults.PauseNext();
        var firstLifetime = CreateLifetime();

        // The second scheduler is created first, so that it has every occurrence of the first scheduler.
        var second = await ScheduleAsync(new RecordingJobFactory(new NightlyReport(locks, reports, CreateLifetime())));
        var first = await ScheduleAsync(new RecordingJobFactory(new NightlyReport(locks, reports, firstLifetime)));
        await first.Start();
        await write.WaitUntilReachedAsync();
        var interrupted = (await locks.Job("nightly-report").GetStatusAsync()).LastStarted!.Value;
        await second.Start();
        await Eventually.BecomesTrueAsync(async () => await locks.Administration.FindAsync("nightly-report") is { Waiters: 1 }, "the scheduler waits");

        if (shutsDown)
            firstLifetime.StopApplication();
        else
            write.Fail();

        await Eventually.BecomesTrueAsync(() => reports.Occurrences.Contains(interrupted), "the interrupted occurrence is complete");
        await Task.WhenAll(first.Shutdown(waitForJobsToComplete: true), second.Shutdown(waitForJobsToComplete: true));
        reports.Occurrences.ShouldBeUnique();
    }

    [Fact]
    public async Task Manually_triggered_Quartz_job_runs()
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var job = new RecordingJobFactory(new NightlyReport(locks, reports, CreateLifetime()));
        var scheduler = await ScheduleAsync(job, "0 0 0 1 1 ? 2099");
        await scheduler.Start();

        await scheduler.TriggerJob(new JobKey("report"));

        await Eventually.BecomesTrueAsync(() => !job.Completed.IsEmpty, "the job has completed");
        await scheduler.Shutdown(waitForJobsToComplete: true);
        reports.Occurrences.ShouldHaveSingleItem();
    }

    private static ApplicationLifetime CreateLifetime() => new(NullLogger<ApplicationLifetime>.Instance);

    private static async Task<IScheduler> ScheduleAsync(RecordingJobFactory jobs, string schedule = "* * * * * ?")
    {
        // With this threshold, every late trigger is treated as a misfire.
        var settings = new NameValueCollection { ["quartz.scheduler.instanceName"] = Guid.NewGuid().ToString(), ["quartz.jobStore.misfireThreshold"] = "1" };
        var scheduler = await new StdSchedulerFactory(settings).GetScheduler();
        scheduler.JobFactory = jobs;
        var trigger = TriggerBuilder.Create().WithCronSchedule(schedule, cron => cron.WithMisfireHandlingInstructionIgnoreMisfires()).Build();
        await scheduler.ScheduleJob(JobBuilder.Create<NightlyReport>().WithIdentity("report").Build(), trigger);
        return scheduler;
    }

    #region quartz-job
    [DisallowConcurrentExecution]   // Runs missed occurrences in order.
    public sealed class NightlyReport(ILockProvider locks, WrittenReports reports, IHostApplicationLifetime application) : IJob
    {
        public async Task Execute(IJobExecutionContext context)
        {
            // Quartz doesn't cancel its token at shutdown, so the job would keep waiting for another instance's run.
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, application.ApplicationStopping);
            try
            {
                // After TriggerJob, the time has a fraction of a second.
                var due = DateTimeOffset.FromUnixTimeSeconds(context.ScheduledFireTimeUtc!.Value.ToUnixTimeSeconds());
                var outcome = await locks.Job("nightly-report").RunOnceAsync(due, (run, ct) => reports.WriteAsync(run, ct), stop.Token);
                if (outcome == JobOutcome.GivenUp)
                    throw new JobExecutionException("All attempts have failed.");
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // A waiting instance takes over.
            }
        }
    }
    #endregion

    /// <summary>Runs the job and records the occurrences for which it completed without an exception.</summary>
    private sealed class RecordingJobFactory(IJob job) : IJobFactory, IJob
    {
        public ConcurrentQueue<DateTimeOffset> Completed { get; } = new();

        public IJob NewJob(TriggerFiredBundle bundle, IScheduler scheduler) => this;

        public void ReturnJob(IJob job)
        {
        }

        public async Task Execute(IJobExecutionContext context)
        {
            await job.Execute(context);
            Completed.Enqueue(context.ScheduledFireTimeUtc!.Value);
        }
    }
}
