using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Determines, formats and orders the states of jobs.</summary>
internal static class JobStates
{
    public const string Abandoned = "abandoned";
    public const string Unknown = "unknown";
    public const string Retrying = "retrying";
    public const string Running = "running";
    public const string Succeeded = "succeeded";
    public const string NotStarted = "not-started";
    public const string Requested = "requested";
    public const string Failed = "failed";
    public const string Interrupted = "interrupted";
    public const string Expired = "expired";

    private static readonly string[] FailedFirst = [Abandoned, Unknown, Retrying, Running, Succeeded, NotStarted];

    /// <summary>Returns the state of a job's latest occurrence.</summary>
    /// <param name="status">The job record.</param>
    /// <param name="maxAttempts">The limit that applied to the last attempt, or null if it wasn't recorded.</param>
    /// <param name="isAttemptHoldingMutex">Whether the lease of the last attempt still holds the job's mutex.</param>
    public static JobState GetState(JobStatus status, int? maxAttempts, bool isAttemptHoldingMutex)
    {
        if (status.LastStarted is null)
            return JobState.NotStarted;
        if (status.LastStarted == status.LastCompleted)
            return JobState.Succeeded;
        if (isAttemptHoldingMutex)
            return JobState.Running;

        // Even an unknown limit allows one attempt.
        if (status.IsRetryRequested || status.Attempts < (maxAttempts ?? 1))
            return JobState.Retrying;
        return maxAttempts is null ? JobState.Unknown : JobState.Abandoned;
    }

    /// <summary>Returns the name of a state in the HTTP API and the command-line tool.</summary>
    public static string Format(JobState state) => state switch
    {
        JobState.Abandoned => Abandoned,
        JobState.Retrying => Retrying,
        JobState.Running => Running,
        JobState.Succeeded => Succeeded,
        JobState.NotStarted => NotStarted,
        _ => Unknown,
    };

    /// <summary>Returns the name of a requested run's state in the job record, the HTTP API and the command-line tool.</summary>
    public static string Format(RequestedRunState state) => state switch
    {
        RequestedRunState.Requested => Requested,
        RequestedRunState.Running => Running,
        RequestedRunState.Succeeded => Succeeded,
        RequestedRunState.Failed => Failed,
        RequestedRunState.Expired => Expired,
        _ => Interrupted,
    };

    /// <summary>Returns a sort key that places abandoned and overdue jobs first, followed by other failed jobs.</summary>
    public static int GetRank(string state, bool isOverdue = false)
    {
        var rank = Array.IndexOf(FailedFirst, state);
        var needsOperator = isOverdue || state == Abandoned;
        return needsOperator ? rank : rank + FailedFirst.Length;
    }

    public static IReadOnlyList<JobInfo> OrderFailedFirst(IEnumerable<JobInfo> jobs) =>
        [.. jobs.OrderBy(job => GetRank(Format(job.State))).ThenBy(job => job.Name.Value, StringComparer.Ordinal)];
}
