using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>
/// Selects the next occurrence of a cron job. It uses only the store's time, so all instances select the same occurrence. An occurrence is one scheduled
/// time, and the job record is the job's progress in the lock store.
/// </summary>
/// <param name="scheduler">The identity of this instance in the job record, which includes its application and its schedule.</param>
/// <param name="schedule">The schedule.</param>
/// <param name="rule">The handling of missed occurrences.</param>
internal sealed class CronPlanner(JobScheduler scheduler, CronSchedule schedule, MissedRuns rule)
{
    /// <summary>How late an occurrence can be and still start if the rule is <see cref="MissedRuns.Skip"/>.</summary>
    public static readonly TimeSpan MaxLateness = TimeSpan.FromMinutes(1);

    // The last occurrence that needs no further attempt.
    private DateTimeOffset? _lastFinished;

    // Whether that occurrence was abandoned. A completed one is never retried, even if the store loses the completion.
    private bool _wasLastAbandoned;

    // The time up to which all occurrences have been started or skipped.
    private DateTimeOffset? _lastHandled;

    /// <summary>Records that the occurrence needs no further attempt. This remains in effect even if the store loses the job record.</summary>
    public void MarkFinished(DateTimeOffset occurrence, bool isAbandoned = false)
    {
        _lastFinished = occurrence;
        _wasLastAbandoned = isAbandoned;
        _lastHandled = Max(_lastHandled, occurrence);
    }

    /// <summary>Selects the occurrence to run next.</summary>
    /// <param name="status">The job record.</param>
    /// <param name="since">The time after which the occurrences of the schedule are due.</param>
    /// <returns>The occurrence, which might be in the future, and the first skipped occurrence before it, if any.</returns>
    public (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom) SelectNext(JobStatus status, DateTimeOffset since)
    {
        var wasClockSetBack = _lastHandled - status.Now > Occurrences.MaxAhead;
        if (wasClockSetBack)
        {
            _lastFinished = null;
            _lastHandled = null;
        }

        var isAbandonedRunRetried = status.IsRetryRequested && _wasLastAbandoned && status.LastStarted == _lastFinished;
        if (isAbandonedRunRetried)
            _lastFinished = null;

        // An incomplete run is resumed before any later occurrence.
        if (status.LastStarted is { } started)
        {
            var isFinished = started == status.LastCompleted || started <= _lastFinished;
            if (!isFinished && IsResponsibleFor(started, status.StartedBy, since))
                return (started, SkippedFrom: null);
        }

        _lastHandled = Max(_lastHandled, status.LastStarted);
        var searchStart = _lastHandled > since ? _lastHandled.Value : since;
        var firstPending = schedule.GetNext(searchStart);
        if (firstPending > status.Now || rule == MissedRuns.RunAll)
            return (firstPending, SkippedFrom: null);

        return SelectDelayedOccurrence(firstPending, status) ?? SkipMissedOccurrences(firstPending, status);
    }

    /// <summary>Selects an occurrence that a requested run has delayed, or returns null if there is none. Such an occurrence isn't missed.</summary>
    private (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom)? SelectDelayedOccurrence(DateTimeOffset firstPending, JobStatus status)
    {
        if (status.LastRequestedRun is not { StartedAt: { } startedAt } run)
            return null;

        // After a crash, the end of the run is unknown, so the occurrences are missed as in any other outage.
        var delayedUntil = run.State == RequestedRunState.Running ? status.Now : run.FinishedAt;
        var isDelayed = firstPending <= delayedUntil && delayedUntil <= status.Now;
        if (!isDelayed)
            return null;
        if (firstPending > startedAt)
            return (firstPending, SkippedFrom: null);

        // Occurrences that were already due are handled as they would have been when the requested run started.
        var selected = SkipMissedOccurrences(firstPending, status with { Now = startedAt });
        return selected.Occurrence <= delayedUntil ? selected : null;
    }

    /// <summary>Selects the latest due occurrence, or the one after it if <see cref="MissedRuns.Skip"/> also skips the latest.</summary>
    private (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom) SkipMissedOccurrences(DateTimeOffset firstPending, JobStatus status)
    {
        var latestDue = schedule.GetLatest(status.Now);
        var skipsLatest = rule == MissedRuns.Skip && (status.Now - latestDue > MaxLateness || WasDueDuringRun(latestDue, status));
        var next = skipsLatest ? schedule.GetNext(latestDue) : latestDue;
        if (next <= firstPending)
            return (firstPending, SkippedFrom: null);

        // Mark only the skipped occurrences as handled, so that they're reported once and the selected one remains pending.
        _lastHandled = skipsLatest ? latestDue : latestDue.AddSeconds(-1);
        return (next, SkippedFrom: firstPending);
    }

    private static DateTimeOffset? Max(DateTimeOffset? first, DateTimeOffset? second) => first is null || second > first ? second : first;

    /// <summary>
    /// Determines whether the occurrence became due before the last run completed. A run that belongs to a previous schedule is ignored, because this
    /// instance might not have resumed that run until it woke up for the occurrence. The run would then always complete after the occurrence was due.
    /// </summary>
    private bool WasDueDuringRun(DateTimeOffset occurrence, JobStatus status)
    {
        var wasDueBeforeCompletion = occurrence < status.LastSuccess;
        if (!wasDueBeforeCompletion)
            return false;

        var wasRunOfOtherSchedule = status is { StartedBy.Schedule: not null, LastCompleted: { } completed } && !schedule.Contains(completed);
        return !wasRunOfOtherSchedule;
    }

    /// <summary>
    /// Determines whether this instance is responsible for an incomplete run. A deployment that changes the schedule can interrupt a run of the
    /// previous schedule, which the same application must still complete.
    /// </summary>
    private bool IsResponsibleFor(DateTimeOffset started, JobScheduler? starter, DateTimeOffset since) =>
        starter?.IsSameApplication(scheduler) == true || (started >= since && schedule.Contains(started));
}
