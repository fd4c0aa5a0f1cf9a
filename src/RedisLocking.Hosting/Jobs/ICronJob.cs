namespace RedisLocking.Jobs;

/// <summary>Defines a job that runs on a schedule, once per occurrence, on one application instance. Register it with <c>AddCronJob</c>.</summary>
/// <remarks>
/// Work that's still running 30 seconds after losing its lease is logged as failed, and the schedule continues without it.
/// </remarks>
public interface ICronJob
{
    /// <summary>Runs one occurrence. If the method returns before it's canceled, the occurrence is complete. Otherwise, it's retried.</summary>
    /// <param name="run">The occurrence, and the fencing token to send with writes.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is canceled when the lease is lost, or 5 seconds into a shutdown with the default timeout. It's also
    /// canceled when this method completes, which stops the tasks that it has left running.
    /// </param>
    Task RunAsync(JobRun run, CancellationToken cancellationToken);
}
