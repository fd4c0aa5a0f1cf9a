using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/jobs.md.</summary>
public static class Jobs
{
    public interface IReports
    {
        Task WriteAsync(DateTimeOffset night, FencingToken token, CancellationToken ct);
    }

    public static void Add(WebApplicationBuilder builder)
    {
        #region job-prefix
        builder.Services.Configure<JobSchedulerOptions>(o => o.NamePrefix = "billing:");   // the job "cleanup" becomes "billing:cleanup"
        #endregion
    }

    public static async Task<JobOutcome> RunAsync(ILockProvider locks, IReports reports, DateTimeOffset night, CancellationToken stop)
    {
        #region run-once
        JobOutcome outcome = await locks.Job("nightly-report").RunOnceAsync(
            night, (run, ct) => reports.WriteAsync(run.Occurrence, run.FencingToken, ct), stop);
        #endregion
        return outcome;
    }
}
