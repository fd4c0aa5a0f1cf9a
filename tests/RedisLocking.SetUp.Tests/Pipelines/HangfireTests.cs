using Hangfire;
using Hangfire.InMemory;
using Hangfire.Server;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Pipelines;

/// <summary>Tests the documented Hangfire job on two Hangfire servers with separate storage.</summary>
[Tier.System]
public sealed class HangfireTests
{
    [Fact]
    public async Task Hangfire_runs_each_occurrence_once_even_if_the_second_server_is_late()
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        using InMemoryStorage early = new(), late = new();

        // Both servers poll between two occurrences, so by default each would assign a different time to the job.
        foreach (var storage in new[] { early, late })
            Schedule(new RecurringJobManager(storage), "*/2 * * * * *");

        using (Start(early, new NightlyReport(locks, reports)))
        {
            await Eventually.BecomesTrueAsync(() => reports.Occurrences.Count >= 1, "the first server has run the job");
            await Eventually.BecomesTrueAsync(() => DateTimeOffset.UtcNow.Second % 2 == 1, "no occurrence is due in this second");
            using (Start(late, new NightlyReport(locks, reports)))
                await Eventually.BecomesTrueAsync(() => late.GetMonitoringApi().SucceededListCount() >= 2, "the second server has fired twice");
        }

        reports.Occurrences.ShouldBeUnique();
        reports.Occurrences.ShouldAllBe(occurrence => occurrence.Second % 2 == 0);
    }

    private static void Schedule(IRecurringJobManager jobs, string cron)
    {
        #region hangfire-schedule
        jobs.AddOrUpdate<NightlyReport>("nightly-report", job => job.RunAsync(null!, default), cron,
            new RecurringJobOptions { MisfireHandling = MisfireHandlingMode.Strict });   // Otherwise, "Time" differs between instances.
        #endregion
    }

    private static BackgroundJobServer Start(JobStorage storage, NightlyReport job)
    {
        var options = new BackgroundJobServerOptions
        {
            Activator = new SingleJobActivator(job),
            WorkerCount = 1,
            SchedulePollingInterval = TimeSpan.FromMilliseconds(200),
        };
        return new BackgroundJobServer(options, storage);
    }

    #region hangfire-job
    public sealed class NightlyReport(ILockProvider locks, WrittenReports reports)
    {
        public async Task RunAsync(PerformContext context, CancellationToken stop)
        {
            var time = context.GetJobParameter<long?>("Time") ?? throw new InvalidOperationException("Start the job with TriggerJob, not with Enqueue.");
            var due = DateTimeOffset.FromUnixTimeSeconds(time);
            var outcome = await locks.Job("nightly-report").RunOnceAsync(due, (run, ct) => reports.WriteAsync(due, run.FencingToken, ct), stop);
            if (outcome == JobOutcome.GivenUp)
                throw new InvalidOperationException("All attempts have failed.");   // Otherwise, Hangfire reports a success.
        }
    }
    #endregion

    private sealed class SingleJobActivator(object job) : JobActivator
    {
        public override object ActivateJob(Type jobType) => job;
    }
}
