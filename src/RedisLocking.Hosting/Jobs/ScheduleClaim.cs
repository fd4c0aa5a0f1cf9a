using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>What a server has concluded from the record of a job.</summary>
/// <param name="Since">The time after which the occurrences of its schedule are due.</param>
/// <param name="MustRecord">Whether the record has another scheduler, or another such time.</param>
internal sealed record ClaimStep(DateTimeOffset Since, bool MustRecord)
{
    /// <summary>Another application that has a job of this name.</summary>
    public JobScheduler? OtherApplication { get; init; }

    /// <summary>The schedule by which the job ran before this server started.</summary>
    public string? FormerSchedule { get; init; }

    /// <summary>The first occurrence that is neither complete nor caught up, because the schedule has changed.</summary>
    public DateTimeOffset? Dropped { get; init; }

    /// <summary>The first occurrence of a changed schedule, if it counts as missed although the change may have been rolled back at that time.</summary>
    public DateTimeOffset? Doubtful { get; init; }

    /// <summary>Another schedule by which the job runs while this server is up.</summary>
    public string? OtherSchedule { get; init; }
}

/// <summary>
/// Decides since when a server's schedule applies, so that it does not catch up times at which the job had another one. It reads no clock.
/// </summary>
/// <remarks>
/// The record has one scheduler, and each server writes its own when it finds another and when it stops. So the record ends with the scheduler
/// that stays, after a deployment as after a rollback. A server that finds another one a second time knows that both are up.
/// </remarks>
internal sealed class ScheduleClaim(JobScheduler own, CronSchedule schedule)
{
    /// <summary>Stands for the schedule of a process that writes version 1 of the record.</summary>
    private const string Unknown = "unknown";

    /// <summary>Limits the comparison of two schedules after a long pause of a frequent job.</summary>
    private const int MostCompared = 1_000;

    private DateTimeOffset? _lastStarted;

    /// <summary>The time after which the occurrences of the schedule are due. Null until the first update.</summary>
    public DateTimeOffset? Since { get; private set; }

    /// <param name="status">The record of the job.</param>
    /// <param name="uptime">How long this server has run. Every occurrence in that time is due.</param>
    public ClaimStep Update(JobStatus status, TimeSpan uptime)
    {
        // A time that is far ahead means that the store's clock was set back.
        var step = Since is { } since && since - status.Now <= Occurrences.MaxAhead
            ? Continue(status, since)
            : Begin(status, Seconds.Floor(status.Now - uptime));
        (Since, _lastStarted) = (step.Since, status.LastStarted);
        return step;
    }

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset? other) => other > one ? other.Value : one;

    private ClaimStep Begin(JobStatus status, DateTimeOffset start)
    {
        var former = status.Scheduler ?? (status.StartedBy is { Schedule: not null } starter ? starter : null);
        var step = FindStray(status) is { } stray ? AfterStray(status, stray, start) : After(former?.Schedule, status, start);
        return former is null || former.IsSameApplication(own) ? step : new ClaimStep(step.Since, step.MustRecord) { OtherApplication = former };
    }

    private ClaimStep AfterStray(JobStatus status, DateTimeOffset stray, DateTimeOffset start) => Step(status, Later(start, stray)) with
    {
        FormerSchedule = Unknown,
        Dropped = stray == status.LastCompleted ? FirstBetween(stray, start) : stray <= start ? stray : null,
    };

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

    /// <summary>A rollback looks like an outage until its servers have written the record, which those of version 1 do only for a run.</summary>
    private DateTimeOffset? FindDoubtful(JobStatus status, DateTimeOffset since, DateTimeOffset start) =>
        status is { LastStarted: { } last, StartedBy: null or { Schedule: not null } } && !schedule.Has(last) ? FirstBetween(Later(since, last), start) : null;

    /// <summary>The other schedule has never run the job. It may be that of a canary, whose entry the servers of this one had no time to replace.</summary>
    private DateTimeOffset? FindOwnDropped(JobStatus status, DateTimeOffset since) =>
        status is { StartedBy.Schedule: { } last, LastStarted: { } started } && schedule.IsSameAs(last) ? FirstBetween(started, since) : null;

    /// <summary>Each doubt about the record asks the same: has this schedule missed an occurrence since a run?</summary>
    private DateTimeOffset? FirstBetween(DateTimeOffset run, DateTimeOffset end) => schedule.After(run) is var first && first <= end ? first : null;

    /// <summary>A missed occurrence stays due if both schedules have it, and all later ones of the new schedule.</summary>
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

        // A call by hand, which has no schedule, matters only if it has taken an occurrence.
        var isNewRun = status.LastStarted != _lastStarted;
        var starter = isNewRun && status is { StartedBy: { } by, LastStarted: { } started } && (by.Schedule is not null || schedule.Has(started)) ? by : null;
        JobScheduler[] others = [.. new[] { status.Scheduler, starter }.OfType<JobScheduler>()];
        return Array.Find(others, other => !other.IsSameApplication(own)) is { } application
            ? Step(status, since) with { OtherApplication = application }
            : Step(status, since) with
            {
                OtherSchedule = Array.Find(others, other => other.Schedule is { } text && !schedule.IsSameAs(text))?.Schedule
                    ?? (isNewRun && stray is not null ? Unknown : null),
            };
    }

    /// <summary>
    /// A run that names no scheduler, at a time that this schedule does not have. It is the only trace of an older process with another
    /// schedule.
    /// </summary>
    private DateTimeOffset? FindStray(JobStatus status) =>
        status is { StartedBy: null, LastStarted: { } started } && !(started <= status.ScheduledSince) && !schedule.Has(started) ? started : null;

    private ClaimStep Step(JobStatus status, DateTimeOffset since) => new(since, MustRecord: status.Scheduler != own || status.ScheduledSince != since);
}
