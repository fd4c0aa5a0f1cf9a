using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// The records of the jobs of a provider. Each method is one atomic step, and can be repeated. Those with a lease check it in the store.
/// All throw <see cref="LockUnavailableException"/> if the store does not answer.
/// </summary>
internal interface IJobRecords
{
    ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Same, but first creates the record if there is none.</summary>
    ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Sets <see cref="JobStatus.Scheduler"/> and <see cref="JobStatus.ScheduledSince"/>.</summary>
    ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken);

    /// <summary>Counts an attempt for the occurrence, unless it must not run.</summary>
    /// <exception cref="LockLostException">The lease does not hold the mutex.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence breaks a rule of <see cref="Occurrences"/>.</exception>
    ValueTask<JobStart> BeginAsync(JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken);

    /// <summary>Records the occurrence as complete. Returns false if the lease does not hold the mutex.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence breaks a rule of <see cref="Occurrences"/>, or is settled without this lease.</exception>
    ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken);

    /// <summary>Takes back the attempt of this lease, unless it is complete or another one has begun.</summary>
    ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken);
}
