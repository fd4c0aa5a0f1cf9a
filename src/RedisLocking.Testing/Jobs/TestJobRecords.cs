using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Jobs;

/// <summary>
/// Wraps the job records of the in-memory provider, and applies the outages and delays that the test configures for the lock of a job.
/// </summary>
internal sealed class TestJobRecords(TestStore store) : IJobRecords
{
    private IJobRecords Inside => JobRecords.Of(store.Inside);

    public async ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([name], token: null, cancellationToken).ConfigureAwait(false);
        return await Inside.ReadAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([name], token: null, cancellationToken).ConfigureAwait(false);
        return await Inside.RegisterAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([name], token: null, cancellationToken).ConfigureAwait(false);
        await Inside.RecordSchedulerAsync(name, scheduler, since, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobStart> BeginAsync(
        JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inside.BeginAsync(lease, occurrence, maxAttempts, scheduler, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inside.CompleteAsync(lease, occurrence, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken)
    {
        await store.ReachOrRecordAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        await Inside.CancelAsync(lease, attempt, cancellationToken).ConfigureAwait(false);
    }
}
