using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Represents the result of reconciling an instance's schedule with the job record.</summary>
/// <param name="Since">The time after which the occurrences of the schedule are due.</param>
/// <param name="MustRecord">Whether the record must be updated, because it has a different scheduler or start time.</param>
internal sealed record ClaimStep(DateTimeOffset Since, bool MustRecord)
{
    /// <summary>Gets another application that has a job with the same name, if any.</summary>
    public JobScheduler? OtherApplication { get; init; }

    /// <summary>Gets the schedule that the job had before this instance started, if it was different.</summary>
    public string? FormerSchedule { get; init; }

    /// <summary>Gets the first incomplete occurrence that won't run because the schedule has changed, if any.</summary>
    public DateTimeOffset? Dropped { get; init; }

    /// <summary>
    /// Gets the first occurrence of a changed schedule if it's treated as missed, although the change might have been rolled back at that time.
    /// </summary>
    public DateTimeOffset? Doubtful { get; init; }

    /// <summary>Gets a different schedule that another instance uses for the job while this instance is running, if any.</summary>
    public string? OtherSchedule { get; init; }
}

/// <summary>
/// Reconciles an instance's schedule with the job record. It determines the time from which the schedule applies, so that the instance doesn't run
/// missed occurrences from a period in which the job had a different schedule. This class reads no clock.
/// </summary>
/// <remarks>
/// The record stores one scheduler. Each instance writes its own when it finds a different one, and when it stops. After a deployment or a rollback,
/// the record therefore has the scheduler that remains. If an instance finds a different scheduler a second time, both are running.
/// </remarks>
internal sealed class ScheduleClaim(JobScheduler own, CronSchedule schedule)
{
    /// <summary>The placeholder for the schedule of a process that writes version 1 of the record, which doesn't include the schedule.</summary>
    private const string Unknown = "unknown";

    /// <summary>The maximum number of occurrences to compare between two schedules. A frequent job has many after a long downtime.</summary>
    private const int MostCompared = 1_000;

    private DateTimeOffset? _lastStarted;

    /// <summary>Gets the time after which the occurrences of the schedule are due, or null before the first update.</summary>
    public DateTimeOffset? Since { get; private set; }

    /// <summary>Reconciles the schedule with the current job record.</summary>
    /// <param name="status">The job record.</param>
    /// <param name="uptime">How long this instance has been running. Every occurrence in that time is due.</param>
    public ClaimStep Update(JobStatus status, TimeSpan uptime)
    {
        // If Since is far in the future, the store's clock was set back, so start over.
        var step = Since is { } since && since - status.Now <= Occurrences.MaxAhead
            ? Continue(status, since)
            : Begin(status, Seconds.Floor(status.Now - uptime));
        Since = step.Since;
        _lastStarted = status.LastStarted;
        return step;
    }

    private static DateTimeOffset Earlier(DateTimeOffset first, DateTimeOffset second) => first < second ? first : second;

    private static DateTimeOffset Later(DateTimeOffset first, DateTimeOffset? second) => second > first ? second.Value : first;

    private ClaimStep Begin(JobStatus status, DateTimeOffset start)
    {
        var former = status.Scheduler ?? (status.StartedBy is { Schedule: not null } starter ? starter : null);
        var step = FindStray(status) is { } stray ? AfterStray(status, stray, start) : After(former?.Schedule, status, start);
        return former is null || former.IsSameApplication(own) ? step : new ClaimStep(step.Since, step.MustRecord) { OtherApplication = former };
    }

    private ClaimStep AfterStray(JobStatus status, DateTimeOffset stray, DateTimeOffset start)
    {
        var step = Step(status, Later(start, stray)) with { FormerSchedule = Unknown };
        if (stray == status.LastCompleted)
            return step with { Dropped = FirstBetween(stray, start) };
        return step with { Dropped = stray <= start ? stray : null };
    }

    private ClaimStep After(string? formerSchedule, JobStatus status, DateTimeOffset start)
    {
        var from = Earlier(Seconds.Floor(status.ScheduledSince ?? status.LastStarted ?? status.Registered ?? start), start);
        if (formerSchedule is null || schedule.IsSameAs(formerSchedule))
            return Step(status, from) with { Doubtful = FindDoubtful(status, from, start) };

        var former = CronSchedule.TryRead(formerSchedule);
        var since = former is null ? start : AgreesSince(former, from, start);
        var dropped = former?.Between(Later(from, status.LastStarted), start).Take(MostCompared)
            .Where(time => time <= since || !schedule.Has(time)).Cast<DateTimeOffset?>().FirstOrDefault();
        return Step(status, since) with { FormerSchedule = formerSchedule, Dropped = dropped ?? FindOwnDropped(status, since) };
    }

    /// <summary>
    /// Returns the first missed occurrence if the last run belonged to a different schedule. A rollback is indistinguishable from downtime until
    /// the rolled-back instances write the record, and instances that write version 1 do so only when they run the job.
    /// </summary>
    private DateTimeOffset? FindDoubtful(JobStatus status, DateTimeOffset since, DateTimeOffset start) =>
        status is { LastStarted: { } last, StartedBy: null or { Schedule: not null } } && !schedule.Has(last)
            ? FirstBetween(Later(since, last), start)
            : null;

    /// <summary>
    /// Returns the first dropped occurrence of this schedule if this schedule started the last run. The recorded schedule might then belong to a
    /// canary deployment, whose entry the other instances had no time to replace.
    /// </summary>
    private DateTimeOffset? FindOwnDropped(JobStatus status, DateTimeOffset since) =>
        status is { StartedBy.Schedule: { } last, LastStarted: { } started } && schedule.IsSameAs(last) ? FirstBetween(started, since) : null;

    /// <summary>
    /// Returns the first occurrence after <paramref name="run"/>, or null if it's later than <paramref name="end"/>. Used to detect missed occurrences.
    /// </summary>
    private DateTimeOffset? FirstBetween(DateTimeOffset run, DateTimeOffset end)
    {
        var first = schedule.After(run);
        return first <= end ? first : null;
    }

    /// <summary>
    /// Returns the time after which every occurrence of the new schedule, up to <paramref name="start"/>, is also an occurrence of the previous
    /// schedule. Those occurrences remain due.
    /// </summary>
    private DateTimeOffset AgreesSince(CronSchedule former, DateTimeOffset from, DateTimeOffset start)
    {
        var latest = schedule.AtOrBefore(start);
        for (var compared = 0; compared < MostCompared && latest > from && former.Has(latest); compared++)
            latest = schedule.AtOrBefore(latest.AddSeconds(-1));
        return Later(from, latest);
    }

    private ClaimStep Continue(JobStatus status, DateTimeOffset since)
    {
        var stray = FindStray(status);
        var isOwnSchedule = status.Scheduler?.Schedule is { } recorded && schedule.IsSameAs(recorded);
        if (stray is not null)
            since = Later(since, stray);
        else if (isOwnSchedule && status.ScheduledSince is { } earlier)
            since = Earlier(since, earlier);

        var step = Step(status, since);
        var isNewRun = status.LastStarted != _lastStarted;
        var starter = isNewRun ? FindCompetingStarter(status) : null;
        JobScheduler[] schedulers = [.. new[] { status.Scheduler, starter }.OfType<JobScheduler>()];
        if (Array.Find(schedulers, other => !other.IsSameApplication(own)) is { } application)
            return step with { OtherApplication = application };

        var otherSchedule = Array.Find(schedulers, other => other.Schedule is { } text && !schedule.IsSameAs(text))?.Schedule;
        var hasUnknownSchedule = isNewRun && stray is not null;
        return step with { OtherSchedule = otherSchedule ?? (hasUnknownSchedule ? Unknown : null) };
    }

    /// <summary>Returns the scheduler of the last run. A manual run, which has no schedule, is ignored unless it ran an occurrence of this one.</summary>
    private JobScheduler? FindCompetingStarter(JobStatus status)
    {
        if (status is not { StartedBy: { } starter, LastStarted: { } started })
            return null;
        return starter.Schedule is not null || schedule.Has(started) ? starter : null;
    }

    /// <summary>
    /// Returns the time of the last run if that run has no scheduler and isn't an occurrence of this schedule. Such a run is the only evidence of an
    /// older process that has a different schedule.
    /// </summary>
    private DateTimeOffset? FindStray(JobStatus status) =>
        status is { StartedBy: null, LastStarted: { } started } && !(started <= status.ScheduledSince) && !schedule.Has(started) ? started : null;

    private ClaimStep Step(JobStatus status, DateTimeOffset since) => new(since, MustRecord: status.Scheduler != own || status.ScheduledSince != since);
}
