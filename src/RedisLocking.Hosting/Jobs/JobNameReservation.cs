namespace RedisLocking.Jobs;

/// <summary>
/// Reserves the name of a cron job, by recording its scheduler with the job's type and the current time. All instances of a job share one
/// reservation, and any of them renews it. The <c>since</c> parameters are the time after which the occurrences of the schedule are due.
/// </summary>
/// <remarks>The job is registered before each write, so that a record that the store has lost shows when it was created again.</remarks>
/// <param name="job">The job.</param>
/// <param name="createJob">Creates an object for the job's record, which writes the specified scheduler.</param>
/// <param name="time">The clock.</param>
internal sealed class JobNameReservation(CronJob job, Func<JobScheduler, IDistributedJob> createJob, TimeProvider time)
{
    public ValueTask ReserveAsync(DateTimeOffset since, DateTimeOffset storeNow, CancellationToken cancellationToken) =>
        createJob(job.Scheduler with { ReservedAt = storeNow }).RecordSchedulerAsync(since, cancellationToken);

    /// <summary>Runs an operation, and renews the reservation until it completes.</summary>
    public async Task RenewDuringAsync(DateTimeOffset since, Func<Task> operation)
    {
        using var completed = new CancellationTokenSource();
        var renewals = RenewPeriodicallyAsync(since, completed.Token);
        try
        {
            await operation().ConfigureAwait(false);
        }
        finally
        {
            await completed.CancelAsync().ConfigureAwait(false);
            await renewals.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Records the scheduler without the job's type, unless a different job has reserved the name in the meantime.</summary>
    public async Task ReleaseAsync(DateTimeOffset since, CancellationToken cancellationToken)
    {
        var record = createJob(job.Scheduler with { JobType = null });
        var status = await record.RegisterAsync(cancellationToken).ConfigureAwait(false);
        if (JobOwnership.FindConflict(job, status) is null)
            await record.RecordSchedulerAsync(since, cancellationToken).ConfigureAwait(false);
    }

    // A renewal that fails is repeated after the next interval.
    private async Task RenewPeriodicallyAsync(DateTimeOffset since, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(JobOwnership.RenewalAge, time);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
            await RenewAsync(since, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RenewAsync(DateTimeOffset since, CancellationToken cancellationToken)
    {
        var status = await createJob(job.Scheduler).RegisterAsync(cancellationToken).ConfigureAwait(false);
        if (JobOwnership.FindConflict(job, status) is null)
            await ReserveAsync(since, status.Now, cancellationToken).ConfigureAwait(false);
    }
}
