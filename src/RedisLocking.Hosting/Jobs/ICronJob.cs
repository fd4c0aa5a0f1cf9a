namespace RedisLocking.Jobs;

/// <summary>Defines a job that runs on a schedule, once per occurrence, on one application instance. Register it with <c>AddCronJob</c>.</summary>
/// <remarks>
/// Work that's still running 30 seconds after losing its lease is logged as failed, and the schedule continues without it.
/// </remarks>
public interface ICronJob
{
    /// <summary>Runs one occurrence. If the method returns, the occurrence is complete. If it throws, the occurrence is retried.</summary>
    /// <param name="run">The occurrence, and the fencing token to send with writes.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is canceled when the lease is lost or the application stops. If the job stops early, it must throw.
    /// </param>
    Task RunAsync(JobRun run, CancellationToken cancellationToken);
}
