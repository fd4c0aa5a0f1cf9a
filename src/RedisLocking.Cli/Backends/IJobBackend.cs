using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Backends;

/// <summary>Provides the operations of <see cref="IJobRecords"/> for a detached lease. All of them are idempotent.</summary>
internal interface IJobBackend
{
    Task<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken);

    /// <inheritdoc cref="IJobRecords.BeginAsync"/>
    Task<JobStart> BeginAsync(AcquiredLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler scheduler);

    /// <inheritdoc cref="IJobRecords.CompleteAsync"/>
    Task<bool> CompleteAsync(AcquiredLease lease, DateTimeOffset occurrence);

    /// <inheritdoc cref="IJobRecords.CancelAsync"/>
    Task CancelAsync(AcquiredLease lease, int attempt);
}
