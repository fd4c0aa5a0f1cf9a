using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Validates and stores an operator's request for an extra run of a job, and describes its rejection.</summary>
internal static class JobRunRequests
{
    /// <summary>The time after which a request that hasn't started expires. It outlasts a deployment and most scheduled runs.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    public static void ThrowIfInvalid(LockName name, int? requestedRunCount)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentOutOfRangeException.ThrowIfNegative(requestedRunCount ?? 0, nameof(requestedRunCount));
    }

    /// <inheritdoc cref="ILockAdministration.RequestJobRunAsync"/>
    public static async ValueTask<JobRunRequestOutcome> RequestAsync(
        IJobRecords records, LockName name, int? requestedRunCount, CancellationToken cancellationToken)
    {
        var status = await records.ReadAsync(name, cancellationToken).ConfigureAwait(false);
        if (status is { Registered: null, LastStarted: null, Scheduler: null })
            return JobRunRequestOutcome.UnknownJob;
        if (!IsHosted(status))
            return JobRunRequestOutcome.OtherScheduler;

        var outcome = await records.RequestRunAsync(name, requestedRunCount ?? status.RequestedRunCount, cancellationToken).ConfigureAwait(false);

        // A run that has started during this call fulfills the request. It can be the result of a first copy whose reply was lost.
        var hasStartedDuringCall = requestedRunCount is null && outcome == JobRunRequestOutcome.CountChanged;
        return hasStartedDuringCall ? JobRunRequestOutcome.Accepted : outcome;
    }

    /// <summary>
    /// Determines whether <c>AddCronJob</c> hosts the job. It's the only scheduler that records its schedule in advance. A reservation of the name
    /// isn't required, because each instance that stops during a deployment removes it.
    /// </summary>
    public static bool IsHosted(JobStatus status) =>
        status.Scheduler is { Schedule: not null } recorded
        && (recorded.JobType is not null || JobSchedulers.FindSuccessorSchedule(status, recorded) is null);

    /// <summary>Returns the reason why a request was rejected, or null if it was accepted.</summary>
    public static string? FindRejectionReason(JobRunRequestOutcome outcome) => outcome switch
    {
        JobRunRequestOutcome.Accepted => null,
        JobRunRequestOutcome.UnknownJob => "The job has no record. Check its name, including any prefix, and that an instance is hosting it.",
        JobRunRequestOutcome.OtherScheduler => "The job is not hosted with AddCronJob. Start it with its own scheduler.",
        JobRunRequestOutcome.Running => "The previous requested run had not finished.",
        _ => "The number of requested runs has changed. Check the state of the job before you request another run.",
    };
}
