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
    };
}

/// <summary>An accepted retry.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="Occurrence">The occurrence.</param>
/// <param name="Attempt">The number of the attempt that is allowed.</param>
internal sealed record JobRetryResponse(string Name, DateTimeOffset Occurrence, int Attempt);
