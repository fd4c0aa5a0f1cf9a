using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Selects the next occurrence of a cron job. It uses only the store's time, so all instances select the same occurrence.</summary>
/// <param name="own">The scheduler of this instance.</param>
/// <param name="schedule">The schedule.</param>
/// <param name="rule">The handling of missed occurrences.</param>
internal sealed class CronPlanner(JobScheduler own, CronSchedule schedule, MissedRuns rule)
{
    /// <summary>The maximum delay with which an occurrence still starts under <see cref="MissedRuns.Skip"/>.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private DateTimeOffset? _settled;
    private DateTimeOffset? _passed;

    /// <summary>Records that the occurrence needs no further attempt. This remains in effect even if the store loses the job record.</summary>
    public void Settle(DateTimeOffset occurrence)
    {
        _settled = occurrence;
        _passed = Later(_passed, occurrence);
    }

    /// <summary>Selects the occurrence to run next.</summary>
    /// <param name="status">The job record.</param>
    /// <param name="since">The time after which the occurrences of the schedule are due.</param>
    /// <returns>The occurrence, which might be in the future, and the first skipped occurrence before it, if any.</returns>
    public (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom) Next(JobStatus status, DateTimeOffset since)
    {
        var wasClockSetBack = _passed - status.Now > Occurrences.MaxAhead;
        if (wasClockSetBack)
        {
            _settled = null;
            _passed = null;
        }

        // An incomplete run is resumed before any later occurrence.
        if (status.LastStarted is { } started)
        {
            var isFinished = started == status.LastCompleted || started <= _settled;
            if (!isFinished && IsOwn(started, status.StartedBy, since))
                return (started, null);
        }

        _passed = Later(_passed, status.LastStarted);
        var first = schedule.After(_passed > since ? _passed.Value : since);
        if (first > status.Now || rule == MissedRuns.RunAll)
            return (first, null);

        var latest = schedule.AtOrBefore(status.Now);
        var isMissed = rule == MissedRuns.Skip && (status.Now - latest > Grace || WasDueDuringRun(latest, status));
        var next = isMissed ? schedule.After(latest) : latest;
        if (next <= first)
            return (first, null);

        _passed = isMissed ? latest : latest.AddSeconds(-1);
        return (next, first);
    }

    private static DateTimeOffset? Later(DateTimeOffset? first, DateTimeOffset? second) => first is null || second > first ? second : first;

    /// <summary>
    /// Determines whether the occurrence became due before the last run completed. A run of a previous schedule is ignored, because this instance
    /// might have found and completed that run only when it woke up for the occurrence.
    /// </summary>
    private bool WasDueDuringRun(DateTimeOffset occurrence, JobStatus status) =>
        occurrence < status.LastSuccess && (status is not { StartedBy.Schedule: not null, LastCompleted: { } completed } || schedule.Has(completed));

    /// <summary>
    /// Determines whether this instance is responsible for an incomplete run. A deployment that changes the schedule can interrupt a run of the
    /// previous schedule, which the same application must still complete.
    /// </summary>
    private bool IsOwn(DateTimeOffset started, JobScheduler? starter, DateTimeOffset since) =>
        starter?.IsSameApplication(own) == true || (started >= since && schedule.Has(started));
}
