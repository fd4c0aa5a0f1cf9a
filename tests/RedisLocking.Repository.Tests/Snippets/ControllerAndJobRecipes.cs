using Microsoft.AspNetCore.Builder;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for idempotent controllers in docs/web/idempotency.md, and for operating a job in docs/jobs/job-administration.md.</summary>
internal static class ControllerAndJobRecipes
{
    public static void RequireKeys(WebApplication app)
    {
        #region question-all-controllers
        app.MapControllers().RequireIdempotency();
        app.MapRazorPages().RequireIdempotency(new IdempotentAttribute { Key = "{form:__RequestVerificationToken}" });
        #endregion
    }

    public static async Task PauseJobAsync(ILockProvider locks, CancellationToken ct)
    {
        #region question-pause-job
        await using var pause = await locks.Mutex("report").AcquireAsync(Timeout.InfiniteTimeSpan, ct);   // Waits for the current run.
        await MaintainAsync(pause.Lost);
        #endregion
    }

    public static async Task RunJobNowAsync(ILockProvider locks, CancellationToken ct)
    {
        #region question-run-now
        await locks.Mutex("report").RunAsync(TimeSpan.FromMinutes(1), (lease, stop) => lease.RunWithFenceAsync(() => WriteReportAsync(stop)), ct);
        #endregion
    }

    private static Task MaintainAsync(CancellationToken ct) => ImportAsync(ct);
}
