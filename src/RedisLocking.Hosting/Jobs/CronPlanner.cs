namespace RedisLocking.Jobs;

/// <summary>Chooses the next occurrence of a cron job. It reads no clock: all times are those of the store, so all servers choose alike.</summary>
/// <param name="schedule">The occurrences.</param>
/// <param name="rule">The rule for those that are late.</param>
internal sealed class CronPlanner(CronSchedule schedule, MissedRuns rule)
{
    /// <summary>How late an occurrence may start under <see cref="MissedRuns.Skip"/>.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private DateTimeOffset? _settled;
    private DateTimeOffset? _passed;

    /// <summary>Notes that the occurrence needs no further attempt. This also holds if the store loses the record.</summary>
    public void Settle(DateTimeOffset occurrence) => (_settled, _passed) = (occurrence, Later(_passed, occurrence));

    /// <param name="status">The record of the job.</param>
    /// <param name="uptime">How long this server has run. A job that has never run begins with the first occurrence since then, or since its registration.</param>
    /// <returns>The occurrence, which may be in the future, and the first of those before it that are skipped.</returns>
    public (DateTimeOffset Occurrence, DateTimeOffset? SkippedFrom) Next(JobStatus status, TimeSpan uptime)
    {
        // The store's clock was set back.
        if (_passed - status.Now > Occurrences.MostAhead)
            (_settled, _passed) = (null, null);
        if (status.LastStarted is { } started && started != status.LastCompleted && !(started <= _settled))
            return (started, null);

        _passed = Later(_passed, status.LastStarted) ?? (status.Registered < status.Now - uptime ? status.Registered.Value : status.Now - uptime);
        var first = schedule.After(_passed.Value);
        if (first > status.Now || rule == MissedRuns.RunAll)
            return (first, null);

        var latest = schedule.AtOrBefore(status.Now);
        var isMissed = rule == MissedRuns.Skip && (status.Now - latest > Grace || latest < status.LastSuccess);
        var next = isMissed ? schedule.After(latest) : latest;
        if (next <= first)
            return (first, null);

        _passed = isMissed ? latest : latest.AddSeconds(-1);
        return (next, first);
    }

    private static DateTimeOffset? Later(DateTimeOffset? one, DateTimeOffset? other) => one is null || other > one ? other : one;
}
