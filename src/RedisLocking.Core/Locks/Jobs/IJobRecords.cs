using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// Stores the job records of a provider. Every method is atomic and safe to retry, and throws <see cref="LockUnavailableException"/> if the
/// store doesn't respond. Methods that have a lease parameter verify the lease in the store.
/// </summary>
internal interface IJobRecords
{
    ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Creates the record if it doesn't exist, and returns the status.</summary>
    ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Sets <see cref="JobStatus.Scheduler"/> and <see cref="JobStatus.ScheduledSince"/>.</summary>
    ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken);

    /// <summary>
    /// Records the start of an attempt to run the occurrence, which is one scheduled run of the job. If the occurrence must not run, no attempt is
    /// recorded, and the result contains the reason.
    /// </summary>
    /// <exception cref="LockLostException">The lease does not hold the mutex.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence violates a rule of <see cref="Occurrences"/>.</exception>
    ValueTask<JobStart> BeginAsync(JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken);

    /// <summary>Records the occurrence as complete. Returns false if the lease does not hold the mutex.</summary>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The occurrence violates a rule of <see cref="Occurrences"/>, was completed under another lease, or is superseded.
    /// </exception>
    ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken);

    /// <summary>
    /// Reverts the attempt of this lease, unless it's complete or another attempt has started. If the lease later completes the occurrence, the
    /// attempt is counted again.
    /// </summary>
    ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken);

    /// <summary>Requests an extra run, unless one is running or the number of started ones differs. A pending request is replaced.</summary>
    ValueTask<JobRunRequestOutcome> RequestRunAsync(LockName name, int requestedRunCount, CancellationToken cancellationToken);

    /// <summary>Records the start of the requested run, and returns the time of its request. Returns null if no request is pending.</summary>
    /// <exception cref="LockLostException">The lease does not hold the mutex.</exception>
    ValueTask<DateTimeOffset?> StartRequestedRunAsync(JobLease lease, CancellationToken cancellationToken);

    /// <summary>Records the result of the requested run that this lease has started. Returns false if the lease does not hold the mutex.</summary>
    ValueTask<bool> FinishRequestedRunAsync(JobLease lease, RequestedRunState result, CancellationToken cancellationToken);
}
