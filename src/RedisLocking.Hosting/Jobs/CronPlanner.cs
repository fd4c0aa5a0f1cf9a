using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Chooses the next occurrence of a cron job. It reads no clock: all times are those of the store, so all servers choose alike.</summary>
/// <param name="own">The application of this server.</param>
/// <param name="schedule">The occurrences.</param>
/// <param name="rule">The rule for those that are late.</param>
internal sealed class CronPlanner(JobScheduler own, CronSchedule schedule, MissedRuns rule)
{
    /// <summary>How late an occurrence may start under <see cref="MissedRuns.Skip"/>.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private DateTimeOffset? _settled;
    private DateTimeOffset? _passed;

    /// <summary>Notes that the occurrence needs no further attempt. This also holds if the store loses the record.</summary>
    public void Settle(DateTimeOffset occurrence) => (_settled, _passed) = (occurrence, Later(_passed, occurrence));

    /// <param name="status">The record of the job.</param>
    /// <param name="since">The time after which the occurrences of the schedule are due.</param>
    /// <returns>The occurrence, which may be in the future, and the first of those before it that are skipped.</returns>
    public (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom) Next(JobStatus status, DateTimeOffset since)
    {
        // The store's clock was set back.
        if (_passed - status.Now > Occurrences.MaxAhead)
            (_settled, _passed) = (null, null);
        if (status.LastStarted is { } started && started != status.LastCompleted && !(started <= _settled) && IsOwn(started, status.StartedBy, since))
            return (started, null);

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

    private static DateTimeOffset? Later(DateTimeOffset? one, DateTimeOffset? other) => one is null || other > one ? other : one;

    /// <summary>A run of a former schedule does not count, because this server may have found it only when it woke up for the occurrence.</summary>
    private bool WasDueDuringRun(DateTimeOffset occurrence, JobStatus status) =>
        occurrence < status.LastSuccess && (status is not { StartedBy.Schedule: not null, LastCompleted: { } completed } || schedule.Has(completed));

    /// <summary>The deployment that changes a schedule can interrupt a run of the former one, which the application must still complete.</summary>
    private bool IsOwn(DateTimeOffset started, JobScheduler? starter, DateTimeOffset since) =>
        starter?.IsSameApplication(own) == true || (started >= since && schedule.Has(started));
}
