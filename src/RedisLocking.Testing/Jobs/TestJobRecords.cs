using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Jobs;

/// <summary>
/// Wraps the job records of the in-memory provider, and applies the outages and delays that the test configures for the lock of a job.
/// </summary>
internal sealed class TestJobRecords(TestStore store) : IJobRecords
{
    private IJobRecords Inner => JobRecords.From(store.Inner);

    public async ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        return await Inner.ReadAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        return await Inner.RegisterAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        await Inner.RecordSchedulerAsync(name, scheduler, since, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobStart> BeginAsync(
        JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inner.BeginAsync(lease, occurrence, maxAttempts, scheduler, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inner.CompleteAsync(lease, occurrence, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        await Inner.CancelAsync(lease, attempt, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobRunRequestOutcome> RequestRunAsync(LockName name, int requestedRunCount, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        return await Inner.RequestRunAsync(name, requestedRunCount, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<DateTimeOffset?> StartRequestedRunAsync(JobLease lease, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inner.StartRequestedRunAsync(lease, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<bool> FinishRequestedRunAsync(JobLease lease, RequestedRunState result, CancellationToken cancellationToken)
    {
        await store.SimulateCallAndRecordOutageAsync([lease.Name], lease.FencingToken, cancellationToken).ConfigureAwait(false);
        return await Inner.FinishRequestedRunAsync(lease, result, cancellationToken).ConfigureAwait(false);
    }
}
