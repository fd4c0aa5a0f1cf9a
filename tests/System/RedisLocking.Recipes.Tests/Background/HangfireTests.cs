using Hangfire;
using Hangfire.InMemory;
using Hangfire.Server;
using RedisLocking.Jobs;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the documented Hangfire job on two Hangfire servers with separate storage.</summary>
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

        using (HangfireServers.Start(early, new NightlyReport(locks, reports)))
        {
            await Eventually.BecomesTrueAsync(() => reports.Occurrences.Count >= 1, "the first server has run the job");
            await Eventually.BecomesTrueAsync(() => DateTimeOffset.UtcNow.Second % 2 == 1, "no occurrence is due in this second");
            using (HangfireServers.Start(late, new NightlyReport(locks, reports)))
                await late.WaitForSuccessesAsync(2);
        }

        reports.Occurrences.ShouldBeUnique();
        reports.Occurrences.ShouldAllBe(occurrence => occurrence.Second % 2 == 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Waiting_Hangfire_server_takes_over_after_a_shutdown_or_a_failure(bool shutsDown)
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        var write = reports.Faults.PauseNext();
        using InMemoryStorage first = new(), second = new();

        // The second server is scheduled first, so that it has every occurrence of the first server.
        Schedule(new RecurringJobManager(second), "* * * * * *");
        Schedule(new RecurringJobManager(first), "* * * * * *");
        using var firstServer = HangfireServers.Start(first, new NightlyReport(locks, reports));
        await write.WaitUntilReachedAsync();
        var interrupted = (await locks.Job("nightly-report").GetStatusAsync()).LastStarted!.Value;
        using var secondServer = HangfireServers.Start(second, new NightlyReport(locks, reports));
        await Eventually.BecomesTrueAsync(async () => await locks.Administration.FindAsync("nightly-report") is { Waiters: 1 }, "the second server waits");

        if (shutsDown)
            firstServer.SendStop();
        else
            write.Fail();

        await Eventually.BecomesTrueAsync(() => reports.Occurrences.Contains(interrupted), "the interrupted occurrence is complete");
        reports.Occurrences.ShouldBeUnique();
    }

    [Fact]
    public async Task Manually_triggered_Hangfire_job_runs()
    {
        await using var locks = new InMemoryLockProvider();
        var reports = new WrittenReports();
        using var storage = new InMemoryStorage();
        var jobs = new RecurringJobManager(storage);
        Schedule(jobs, Cron.Never());
        using var server = HangfireServers.Start(storage, new NightlyReport(locks, reports));

        jobs.TriggerJob("nightly-report");

        await storage.WaitForSuccessesAsync(1);
        reports.Occurrences.ShouldHaveSingleItem();
    }

    private static void Schedule(IRecurringJobManager jobs, string cron)
    {
        #region hangfire-schedule
        jobs.AddOrUpdate<NightlyReport>("nightly-report", job => job.RunAsync(null!, default), cron,
            new RecurringJobOptions { MisfireHandling = MisfireHandlingMode.Strict });   // Otherwise, "Time" differs between instances.
        #endregion
    }

    #region hangfire-job
    public sealed class NightlyReport(ILockProvider locks, WrittenReports reports)
    {
        public async Task RunAsync(PerformContext context, CancellationToken stop)
        {
            var time = context.GetJobParameter<long?>("Time") ?? throw new InvalidOperationException("Start the job with TriggerJob, not with Enqueue.");
            var due = DateTimeOffset.FromUnixTimeSeconds(time);
            var outcome = await locks.Job("nightly-report").RunOnceAsync(due, (run, ct) => reports.WriteAsync(run, ct), stop);
            if (outcome == JobOutcome.GivenUp)
                throw new InvalidOperationException("All attempts have failed.");   // Otherwise, Hangfire reports a success.
        }
    }
    #endregion
}
