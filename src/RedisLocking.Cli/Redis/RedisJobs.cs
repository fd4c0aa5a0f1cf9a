using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Redis;

/// <summary>Accesses job records directly in Redis, through the library.</summary>
internal sealed class RedisJobs(RedisLockProvider locks) : IJobBackend
{
    private readonly IJobRecords _records = JobRecords.From(locks);

    public Task<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken) => _records.ReadAsync(name, cancellationToken).AsTask();

    public Task<JobStart> BeginAsync(AcquiredLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler scheduler) =>
        _records.BeginAsync(ToJobLease(lease), occurrence, maxAttempts, scheduler, CancellationToken.None).AsTask();

    public Task<bool> CompleteAsync(AcquiredLease lease, DateTimeOffset occurrence) =>
        _records.CompleteAsync(ToJobLease(lease), occurrence, CancellationToken.None).AsTask();

    public Task CancelAsync(AcquiredLease lease, int attempt) => _records.CancelAsync(ToJobLease(lease), attempt, CancellationToken.None).AsTask();

    public async Task<JobPageView> ListAsync(string prefix, string? cursor)
    {
        var page = await locks.Administration.ListJobsAsync(prefix, cursor, ILockAdministration.MaxPageSize).ConfigureAwait(false);
        return new JobPageView([.. page.Jobs.Select(ViewMapper.MapJob)], page.Next);
    }

    public async Task<string?> RetryAsync(LockName name, DateTimeOffset occurrence, int attempts)
    {
        var outcome = await locks.Administration.RetryJobAsync(name, occurrence, attempts).ConfigureAwait(false);
        return JobRetries.FindRejectionReason(outcome);
    }

    public async Task<string?> RequestRunAsync(LockName name, int requestedRunCount)
    {
        var outcome = await locks.Administration.RequestJobRunAsync(name, requestedRunCount).ConfigureAwait(false);
        return JobRunRequests.FindRejectionReason(outcome);
    }

    private JobLease ToJobLease(AcquiredLease lease) => JobLease.From(locks.Attach(new LeaseHandle(lease.Handle)));
}
