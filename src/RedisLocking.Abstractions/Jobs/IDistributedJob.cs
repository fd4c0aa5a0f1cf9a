namespace RedisLocking.Jobs;

/// <summary>
/// Represents recurring work that is scheduled on multiple application instances. Each occurrence (a time when the work is due, such as tonight at 2:00) is
/// run by one instance at a time, and isn't run again after its completion is recorded. A job consists of a mutex and a progress record with the same name.
/// This object is inexpensive to create and safe to share.
/// </summary>
public interface IDistributedJob
{
    /// <summary>Gets the name of the job, and of its mutex.</summary>
    LockName Name { get; }

    /// <summary>
    /// Runs <paramref name="work"/> under the job's lease, unless the occurrence is already complete. If another instance is running the
    /// occurrence, this call waits and takes over if that instance fails or crashes. The occurrence is recorded as complete only if the
    /// work returns while the lease is held. An interrupted run is therefore started again, so send <see cref="JobRun.FencingToken"/> with
    /// its writes.
    /// </summary>
    /// <param name="occurrence">
    /// The time when the work was due, in whole seconds. It must be the same on all instances, so derive it from the schedule instead of
    /// the clock. After a later occurrence has started, earlier occurrences no longer run.
    /// </param>
    /// <param name="work">
    /// The work to run. Its cancellation token is canceled if the lease is lost or <paramref name="cancellationToken"/> is canceled. If the
    /// work stops early, it must throw. The exception is propagated to the caller, and the run counts toward
    /// <see cref="JobOptions.MaxAttempts"/>.
    /// </param>
    /// <param name="cancellationToken">
    /// A cancellation token that cancels the wait or the work. A run that is canceled this way doesn't count as an attempt.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="occurrence"/> has a fraction of a second, is before 1970, or is more than 10 minutes ahead of the store's clock. The exception
    /// is also thrown if the value is the Unix epoch although the job's previous occurrences were real dates.
    /// </exception>
    /// <exception cref="LockLostException">The lease was lost before the completion was recorded.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond. It's safe to retry the call, which runs the work only if no completion was recorded.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    Task<JobOutcome> RunOnceAsync(DateTimeOffset occurrence, Func<JobRun, CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <summary>Reads the job's progress.</summary>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    ValueTask<JobStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates the job's record if it doesn't exist, so that a scheduler can later detect that it missed the first occurrence.</summary>
    /// <returns>The job's progress, with <see cref="JobStatus.Registered"/>.</returns>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    ValueTask<JobStatus> RegisterAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Records <see cref="JobOptions.Scheduler"/> as the job's scheduler, so that a later scheduler can distinguish a missed occurrence
    /// from a changed schedule.
    /// </summary>
    /// <param name="since">The time after which the occurrences of the schedule are due, according to the store's clock.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait for the store.</param>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    ValueTask RecordSchedulerAsync(DateTimeOffset since, CancellationToken cancellationToken = default);
}
