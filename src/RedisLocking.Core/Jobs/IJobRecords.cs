namespace RedisLocking.Jobs;

/// <summary>
/// The records of the jobs of a provider. Each method is one atomic step that checks the lease in the store, and can be repeated.
/// All throw <see cref="LockUnavailableException"/> if the store does not answer.
/// </summary>
internal interface IJobRecords
{
    ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Same, but first creates the record if there is none.</summary>
    ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Counts an attempt for the occurrence, unless it must not run.</summary>
    /// <exception cref="LockLostException">The lease does not hold the mutex.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence breaks a rule of <see cref="Occurrences"/>.</exception>
    ValueTask<JobStart> BeginAsync(JobLease lease, DateTimeOffset occurrence, int maxAttempts, CancellationToken cancellationToken);

    /// <summary>Records the occurrence as complete. Returns false if the lease does not hold the mutex, or a later occurrence has started.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The occurrence breaks a rule of <see cref="Occurrences"/>.</exception>
    ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken);

    /// <summary>Takes back the attempt of this lease, unless it is complete or another one has begun.</summary>
    ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken);
}
