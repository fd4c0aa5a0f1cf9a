using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Redis;

/// <summary>Accesses job records directly in Redis, through the library.</summary>
internal sealed class RedisJobs(RedisLockProvider locks) : IJobBackend
{
    private readonly IJobRecords _records = JobRecords.Of(locks);

    public Task<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken) => _records.ReadAsync(name, cancellationToken).AsTask();

    public Task<JobStart> BeginAsync(GrantedLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler scheduler) =>
        _records.BeginAsync(Of(lease), occurrence, maxAttempts, scheduler, CancellationToken.None).AsTask();

    public Task<bool> CompleteAsync(GrantedLease lease, DateTimeOffset occurrence) =>
        _records.CompleteAsync(Of(lease), occurrence, CancellationToken.None).AsTask();

    public Task CancelAsync(GrantedLease lease, int attempt) => _records.CancelAsync(Of(lease), attempt, CancellationToken.None).AsTask();

    private JobLease Of(GrantedLease lease) => JobLease.Of(locks.Attach(new LeaseHandle(lease.Handle)));
}
