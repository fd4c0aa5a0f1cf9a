namespace RedisLocking.Jobs;

/// <summary>Work that runs on a schedule, once for each occurrence, on one of several servers. Add it with <c>AddCronJob</c>.</summary>
public interface ICronJob
{
    /// <summary>Does the work of one occurrence. If the method returns, the occurrence is complete. If it throws, it is tried again.</summary>
    /// <param name="run">The occurrence, and the fencing token for the writes.</param>
    /// <param name="cancellationToken">Cancelled when the lease is lost or the application stops. If the work stops early, it must throw.</param>
    Task RunAsync(JobRun run, CancellationToken cancellationToken);
}
