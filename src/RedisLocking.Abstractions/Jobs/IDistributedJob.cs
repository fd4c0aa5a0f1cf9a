namespace RedisLocking.Jobs;

/// <summary>
/// Work that several servers are told to do, and that one of them does: once for each occurrence, such as each night. A job is the
/// mutex of its name, and one record of its progress. The object is cheap to create and safe to share.
/// </summary>
public interface IDistributedJob
{
    /// <summary>The name of the job, and of its mutex.</summary>
    LockName Name { get; }

    /// <summary>
    /// Runs <paramref name="work"/> under the job's lease, unless the occurrence is complete. If another server runs it now, this call
    /// waits, and takes over if that server fails or dies. The occurrence is recorded as complete only if the work returns while the
    /// lease is held. An interrupted run therefore starts again: send <see cref="JobRun.FencingToken"/> with its writes.
    /// </summary>
    /// <param name="occurrence">
    /// The time at which the work was due, in whole seconds. It must be the same on all servers, so take it from the schedule and not
    /// from the clock. Once a later occurrence has started, an earlier one no longer runs.
    /// </param>
    /// <param name="work">
    /// The work. Its token is cancelled if the lease is lost or <paramref name="cancellationToken"/> is cancelled. If it stops early, it must
    /// throw. Its exception reaches the caller, and uses up one of <see cref="JobOptions.MaxAttempts"/>.
    /// </param>
    /// <param name="cancellationToken">Stops the wait or the work. A run that ends in this way does not count as an attempt.</param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="occurrence"/> has a fraction of a second, is before 1970, or is more than 10 minutes ahead of the store's clock. Or it
    /// is the Unix time 0, and the job has had real occurrences.
    /// </exception>
    /// <exception cref="LockLostException">The lease was lost before the completion was recorded.</exception>
    /// <exception cref="LockUnavailableException">The store did not answer. Repeat the call: it runs the work only if no completion was recorded.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    Task<JobOutcome> RunOnceAsync(DateTimeOffset occurrence, Func<JobRun, CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <summary>Reads the job's progress.</summary>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    ValueTask<JobStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates the job's record if there is none, so that a scheduler can later see that it has missed the first occurrence.</summary>
    /// <returns>The job's progress, with <see cref="JobStatus.Registered"/>.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    ValueTask<JobStatus> RegisterAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Records <see cref="JobOptions.Scheduler"/> as the job's scheduler, so that a later one can tell a missed occurrence from a changed
    /// schedule. A wrapper of a job must pass this call on, because the default implementation records nothing.
    /// </summary>
    /// <param name="since">The time after which the occurrences of the schedule are due, by the store's clock.</param>
    /// <param name="cancellationToken">Stops the wait for the store.</param>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    ValueTask RecordSchedulerAsync(DateTimeOffset since, CancellationToken cancellationToken = default) => default;
}
