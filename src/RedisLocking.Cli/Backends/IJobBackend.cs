using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Backends;

/// <summary>Lists, retries and runs jobs, and provides the operations of <see cref="IJobRecords"/> for a detached lease. All of them are idempotent.</summary>
internal interface IJobBackend
{
    Task<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken);

    /// <inheritdoc cref="IJobRecords.BeginAsync"/>
    Task<JobStart> BeginAsync(AcquiredLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler scheduler);

    /// <inheritdoc cref="IJobRecords.CompleteAsync"/>
    Task<bool> CompleteAsync(AcquiredLease lease, DateTimeOffset occurrence);

    /// <inheritdoc cref="IJobRecords.CancelAsync"/>
    Task CancelAsync(AcquiredLease lease, int attempt);

    /// <summary>Lists one page of the jobs whose names start with the prefix. A job can appear on two pages.</summary>
    Task<JobPageView> ListAsync(string prefix, string? cursor);

    /// <summary>Allows the next attempt for an occurrence. Returns the reason if the request is rejected, or null if it's accepted.</summary>
    Task<string?> RetryAsync(LockName name, DateTimeOffset occurrence, int attempts);

    /// <summary>Requests one extra run. Returns the reason if the request is rejected, or null if it's accepted.</summary>
    Task<string?> RequestRunAsync(LockName name, int requestedRunCount);
}
