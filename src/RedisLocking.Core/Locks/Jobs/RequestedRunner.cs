using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// Makes the only attempt of a run that an operator has requested. Like an occurrence, the run holds the job's mutex. It's recorded separately, so
/// it doesn't change the progress of the schedule.
/// </summary>
internal sealed class RequestedRunner(IDistributedLock mutex, IJobRecords records, TimeProvider time)
{
    public static RequestedRunner Create(ILockProvider locks, LockName name, LeaseOptions? lease) =>
        new(locks.Mutex(name, lease), JobRecords.From(locks), ProviderFeatures.From(locks).Time);

    /// <summary>Waits for the mutex, and runs the work if a request is still pending. An exception from the work is propagated.</summary>
    /// <returns>The run if it has succeeded, or null if this call had nothing to run or didn't acquire the mutex.</returns>
    /// <exception cref="LockLostException">The lease was lost before the success was recorded.</exception>
    public async Task<JobRun?> RunAsync(TimeSpan wait, Func<JobRun, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        JobRun? succeeded = null;
        try
        {
            await mutex.TryRunAsync(
                wait,
                async (lease, workCancellation) => succeeded = await AttemptAsync(lease, work, workCancellation).ConfigureAwait(false),
                cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException) when (succeeded is not null)
        {
            // The store recorded the success while the lease was still held, so the later loss doesn't change it.
        }

        return succeeded;
    }

    private async Task<JobRun?> AttemptAsync(ILockLease lease, Func<JobRun, CancellationToken, Task> work, CancellationToken workCancellation)
    {
        // An instance that is stopping leaves the request to another one.
        var run = workCancellation.IsCancellationRequested ? null : await StartAsync(lease).ConfigureAwait(false);
        if (run is null)
        {
            LockLease.MarkUnused(lease);
            return null;
        }

        try
        {
            lease.ThrowIfLost();
            await work(run, workCancellation).ConfigureAwait(false);
            lease.ThrowIfLost();
        }
        catch (Exception)
        {
            // The exception's type doesn't indicate an interruption, because database drivers report cancellation with their own types.
            var isInterrupted = workCancellation.IsCancellationRequested || lease.Lost.IsCancellationRequested;
            Task recording = FinishAsync(lease, isInterrupted ? RequestedRunState.Interrupted : RequestedRunState.Failed);

            // A run without a recorded result is reported as interrupted, and the caller gets the exception of the work.
            await recording.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        var isRecorded = await FinishAsync(lease, RequestedRunState.Succeeded).ConfigureAwait(false);
        if (!isRecorded)
            throw new LockLostException(lease.Name, $"The lease of job '{lease.Name}' was lost before its requested run was recorded as complete.");
        return run;
    }

    // The call isn't cancelable, because the store could record the start after the cancellation, and the work would then never run.
    private async Task<JobRun?> StartAsync(ILockLease lease)
    {
        var requestedAt = await JobStoreRetry.RetryAsync(lease, time, () => records.StartRequestedRunAsync(JobLease.From(lease), CancellationToken.None))
            .ConfigureAwait(false);
        return requestedAt is null ? null : new JobRun(GetOccurrence(requestedAt.Value), Attempt: 1, lease) { IsRequested = true };
    }

    private Task<bool> FinishAsync(ILockLease lease, RequestedRunState result) =>
        JobStoreRetry.RetryAsync(lease, time, () => records.FinishRequestedRunAsync(JobLease.From(lease), result, CancellationToken.None));

    // Jobs use the occurrence as a unique key for their work. Scheduled occurrences are whole seconds, so a requested run must never have one.
    private static DateTimeOffset GetOccurrence(DateTimeOffset requestedAt)
    {
        var occurrence = DateTimeOffset.FromUnixTimeMilliseconds(requestedAt.ToUnixTimeMilliseconds());
        return occurrence.Millisecond == 0 ? occurrence.AddMilliseconds(1) : occurrence;
    }
}
