using System.ComponentModel.DataAnnotations;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Server.Locks;

namespace RedisLocking.Server.Jobs;

/// <summary>A page of jobs.</summary>
/// <param name="Jobs">The jobs of this page, with the failed and overdue ones first. The list can be empty even if more pages follow.</param>
/// <param name="Next">The cursor of the next page. Null for the last page.</param>
internal sealed record JobPageResponse(IReadOnlyList<JobSummary> Jobs, string? Next);

/// <summary>The state of a job.</summary>
/// <param name="Name">The name of the job and of its mutex.</param>
/// <param name="State">The state of the latest occurrence. <c>unknown</c> means that it's incomplete, and its attempt limit wasn't recorded.</param>
/// <param name="Schedule">The cron expression and time zone, or null if they weren't recorded.</param>
/// <param name="LastStarted">The latest occurrence that has started. Null if there is none.</param>
/// <param name="Attempts">The number of attempts for that occurrence, including one that is running.</param>
/// <param name="LastSuccess">The time when an occurrence was last completed. Null if none was.</param>
/// <param name="Holder">The holder of the job's mutex. Null if it's free.</param>
/// <param name="Overdue">Whether an occurrence wasn't started or retried within the grace time. Null if that can't be determined.</param>
internal sealed record JobSummary(
    string Name,
    [property: AllowedValues(JobStates.Abandoned, JobStates.Unknown, JobStates.Retrying, JobStates.Running, JobStates.Succeeded, JobStates.NotStarted)]
    string State,
    string? Schedule,
    DateTimeOffset? LastStarted,
    int Attempts,
    DateTimeOffset? LastSuccess,
    HolderAnswer? Holder,
    bool? Overdue = null)
{
    /// <summary>Whether an administrator has allowed another attempt that hasn't started yet.</summary>
    public bool IsRetryRequested { get; init; }

    /// <summary>The extra run that an administrator last requested. Null if there is none.</summary>
    public RequestedRunResponse? LastRequestedRun { get; init; }

    /// <summary>The number of requested runs that have started.</summary>
    public int RequestedRunCount { get; init; }

    /// <summary>Whether <c>AddCronJob</c> hosts the job, so that an administrator can request an extra run.</summary>
    public bool IsHosted { get; init; }

    public static JobSummary From(JobInfo job) => new(
        job.Name.Value,
        JobStates.Format(job.State),
        job.Schedule,
        job.Status.LastStarted,
        job.Status.Attempts,
        job.Status.LastSuccess,
        job.Holder is null ? null : HolderAnswer.From([job.Holder])[0],
        OverdueJobs.IsOverdue(job))
    {
        IsRetryRequested = job.Status.IsRetryRequested,
        LastRequestedRun = RequestedRunResponse.From(job.Status.LastRequestedRun),
        RequestedRunCount = job.Status.RequestedRunCount,
        IsHosted = JobRunRequests.IsHosted(job.Status),
    };
}

/// <summary>An accepted retry.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="Occurrence">The occurrence.</param>
/// <param name="Attempt">The number of the attempt that is allowed.</param>
internal sealed record JobRetryResponse(string Name, DateTimeOffset Occurrence, int Attempt);

/// <summary>An accepted request for an extra run.</summary>
/// <param name="Name">The name of the job.</param>
internal sealed record JobRunRequestResponse(string Name);

/// <summary>An extra run that an administrator has requested.</summary>
/// <param name="State">The state of the run. <c>expired</c> means that no instance started it within an hour.</param>
/// <param name="RequestedAt">The time of the latest request for the run.</param>
/// <param name="StartedAt">The time when the run started. Null if it hasn't started.</param>
/// <param name="FinishedAt">The time when the run finished. Null if it hasn't finished, or if a crash or a lost lease has interrupted it.</param>
internal sealed record RequestedRunResponse(
    [property: AllowedValues(JobStates.Requested, JobStates.Running, JobStates.Succeeded, JobStates.Failed, JobStates.Interrupted, JobStates.Expired)]
    string State,
    DateTimeOffset RequestedAt,
    DateTimeOffset? StartedAt,
    DateTimeOffset? FinishedAt)
{
    public static RequestedRunResponse? From(RequestedRun? run) =>
        run is null ? null : new(JobStates.Format(run.State), run.RequestedAt, run.StartedAt, run.FinishedAt);
}
