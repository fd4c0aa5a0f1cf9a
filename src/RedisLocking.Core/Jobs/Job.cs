using System.Globalization;

namespace RedisLocking.Jobs;

/// <summary>A job of any provider: reads the record, waits for the mutex, begins an attempt, works, and records the completion.</summary>
internal sealed class Job(IDistributedLock mutex, IJobRecords records, JobOptions? options, TimeProvider time) : IDistributedJob
{
    private readonly JobOptions _options = options ?? new JobOptions();

    public LockName Name => mutex.Name;

    public Task<JobOutcome> RunOnceAsync(DateTimeOffset occurrence, Func<JobRun, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        Occurrences.ThrowIfInvalid(occurrence, Name);
        return RunOnceCoreAsync(occurrence, work, cancellationToken);
    }

    public ValueTask<JobStatus> GetStatusAsync(CancellationToken cancellationToken = default) => records.ReadAsync(Name, cancellationToken);

    public ValueTask<JobStatus> RegisterAsync(CancellationToken cancellationToken = default) => records.RegisterAsync(Name, cancellationToken);

    private async Task<JobOutcome> RunOnceCoreAsync(DateTimeOffset occurrence, Func<JobRun, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        try
        {
            // A late server must not wait for the run of a later occurrence.
            if ((await GetStatusAsync(cancellationToken).ConfigureAwait(false)).OutcomeOf(occurrence) is { } settled)
                return settled;
        }
        catch (LockUnavailableException) when (_options.Wait != TimeSpan.Zero)
        {
            // The wait for the mutex outlasts a failover, and the beginning checks the record again.
        }

        var outcome = JobOutcome.Busy;
        try
        {
            await mutex.TryRunAsync(
                _options.Wait, async (lease, stop) => outcome = await AttemptAsync(lease, occurrence, run => work(run, stop), cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException) when (outcome != JobOutcome.Busy)
        {
            // The store has decided the outcome while the lease was held.
        }

        return outcome;
    }

    private async Task<JobOutcome> AttemptAsync(ILockLease lease, DateTimeOffset occurrence, Func<JobRun, Task> work, CancellationToken cancellationToken)
    {
        // Not cancellable, because the attempt could be counted without a chance to take it back.
        var (held, ttl) = (JobLease.Of(lease), lease.Ttl ?? LeaseOptions.DefaultTtl);
        var start = await JobStep.RepeatAsync(() => records.BeginAsync(held, occurrence, _options.MaxAttempts, CancellationToken.None).AsTask(), ttl, time, lease.Lost).ConfigureAwait(false);
        if (start.Refusal is { } refusal)
            return refusal;

        var hasStarted = false;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            lease.ThrowIfLost();
            hasStarted = true;
            await work(new JobRun(occurrence, start.Attempt, lease)).ConfigureAwait(false);
        }
        catch (Exception) when (!hasStarted || cancellationToken.IsCancellationRequested)
        {
            // A rolling deployment would otherwise use up the attempts of a long job. Database drivers report a cancellation in their own ways.
            await CancelAsync(held, start.Attempt).ConfigureAwait(false);
            throw;
        }

        lease.ThrowIfLost();
        return await JobStep.RepeatAsync(() => records.CompleteAsync(held, occurrence, CancellationToken.None).AsTask(), ttl, time, lease.Lost).ConfigureAwait(false)
            ? JobOutcome.Completed
            : throw new LockLostException(Name, string.Create(CultureInfo.InvariantCulture, $"The lease of job '{Name}' was lost before its run for {occurrence:u} was recorded as complete."));
    }

    private async Task CancelAsync(JobLease lease, int attempt)
    {
        try
        {
            await records.CancelAsync(lease, attempt, CancellationToken.None).ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // The attempt stays counted, as after a crash. The caller gets the exception of the work.
        }
    }
}
