using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/jobs/cron-jobs-details.md.</summary>
public static class Jobs
{
    public interface IReports
    {
        Task WriteAsync(JobRun run, CancellationToken ct);
    }

    public static void Add(WebApplicationBuilder builder)
    {
        #region job-prefix
        builder.Services.Configure<JobSchedulerOptions>(o => o.NamePrefix = "billing:");   // "cleanup" becomes "billing:cleanup".
        #endregion
    }

    public static async Task<JobOutcome> RunAsync(ILockProvider locks, IReports reports, DateTimeOffset scheduledTime, CancellationToken stop)
    {
        #region run-once
        JobOutcome outcome = await locks.Job("nightly-report").RunOnceAsync(scheduledTime, (run, ct) => reports.WriteAsync(run, ct), stop);
        #endregion
        return outcome;
    }
}
