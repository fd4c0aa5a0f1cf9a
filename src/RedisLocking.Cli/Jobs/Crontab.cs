using System.Globalization;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Represents one time at which a job is due.</summary>
/// <param name="Due">The due time, which identifies the occurrence on all hosts.</param>
/// <param name="UntilNext">The time from this occurrence to the next one.</param>
internal sealed record Occurrence(DateTimeOffset Due, TimeSpan UntilNext)
{
    public override string ToString() => Due.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}

/// <summary>Determines which occurrence of a cron schedule caused an external scheduler, such as cron or Kubernetes, to start redislock.</summary>
internal sealed class Crontab
{
    /// <summary>How long before an occurrence redislock can be started. A scheduler on another machine, as in Kubernetes, has a different clock.</summary>
    private static readonly TimeSpan MaxEarlyStart = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long after an occurrence redislock can be started. It's long enough for a container to start, but short enough to detect a wrong time zone.
    /// </summary>
    private static readonly TimeSpan MaxLateStart = TimeSpan.FromMinutes(20);

    private readonly string _expression;
    private readonly string _zone;
    private readonly CronSchedule[] _schedules;

    /// <summary>Parses a schedule.</summary>
    /// <exception cref="CommandException">The expression or the time zone is invalid.</exception>
    public Crontab(string expression, string zone)
    {
        _expression = expression;
        _zone = zone;
        try
        {
            var schedule = CronSchedule.Parse(expression, zone);
            Text = schedule.Text;
            _schedules = SplitByDayFields(expression, zone) ?? [schedule];
        }
        catch (FormatException exception)
        {
            throw CommandException.Usage(exception.Message);
        }
    }

    /// <inheritdoc cref="CronSchedule.Text"/>
    public string Text { get; }

    /// <summary>
    /// Returns the occurrence that has just passed or is about to occur. Cron uses the clock of its host, so the local clock identifies the right
    /// occurrence even if it's wrong.
    /// </summary>
    /// <returns>The occurrence, or null if none is due.</returns>
    public Occurrence? FindOccurrence(DateTimeOffset now)
    {
        var found = FindDue(now) ?? FindDueInRepeatedHour(now);
        return found is { } due ? CreateOccurrence(due) : null;
    }

    /// <summary>Returns the occurrence for which an operator has requested a retry, or null if there is none in this schedule.</summary>
    public Occurrence? FindRequestedRetry(JobStatus status)
    {
        if (status is not { IsRetryRequested: true, LastStarted: { } due })
            return null;
        return _schedules.Any(schedule => schedule.Contains(due)) ? CreateOccurrence(due) : null;
    }

    /// <summary>Returns the error message for a start at a time when no occurrence is due.</summary>
    public string DescribeMistimedStart(DateTimeOffset now) => string.Create(
        CultureInfo.InvariantCulture,
        $"'{_expression}' in the time zone {_zone} is not due: it is {now:u}, and the next occurrence is at {GetNextAfter(now):u}. "
        + $"A start can be up to {MaxEarlyStart.TotalMinutes} minutes early or {MaxLateStart.TotalMinutes} minutes late, except after 'redislock retry'. "
        + $"Set --cron and --time-zone to the schedule and time zone of the scheduler, or omit them to run the command now, without recording an occurrence.");

    /// <summary>
    /// Returns one schedule for each day field if both are restricted, and otherwise null. For example, <c>0 2 1 * MON</c> becomes <c>0 2 1 * *</c> and
    /// <c>0 2 * * MON</c>, because cron starts the job when either field matches, whereas the library requires both to match.
    /// </summary>
    private static CronSchedule[]? SplitByDayFields(string expression, string zone)
    {
        var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields is not [.. var time, var day, var month, var weekday])
            return null;
        if (!IsRestricted(day) || !IsRestricted(weekday))
            return null;

        var byDayOfMonth = CronSchedule.Parse(string.Join(' ', [.. time, day, month, "*"]), zone);
        var byDayOfWeek = CronSchedule.Parse(string.Join(' ', [.. time, "*", month, weekday]), zone);
        return [byDayOfMonth, byDayOfWeek];
    }

    // Kubernetes treats a field such as */5 as restricted, but cron doesn't. Use the Kubernetes rule, because the resulting schedule also includes
    // every day on which cron starts the job.
    private static bool IsRestricted(string field) => field is not ("*" or "?" or "*/1");

    /// <summary>
    /// Finds the occurrence if redislock was started in the hour that is repeated when daylight saving time ends. Kubernetes starts a job both times
    /// that its local time occurs, so the second start is mapped to the same occurrence as the first.
    /// </summary>
    private DateTimeOffset? FindDueInRepeatedHour(DateTimeOffset now)
    {
        // If redislock was started early or late, the current time can be just outside the repeated hour. Therefore, also try the latest and the earliest
        // time for which this start can have been scheduled.
        foreach (var offset in (ReadOnlySpan<TimeSpan>)[TimeSpan.Zero, MaxEarlyStart, -MaxLateStart])
        {
            if (_schedules[0].FindFirstInstance(now + offset) is not { } firstInstance)
                continue;
            if (FindDue(firstInstance - offset) is { } due)
                return due;
        }

        return null;
    }

    private DateTimeOffset? FindDue(DateTimeOffset now)
    {
        var latest = _schedules.Max(candidate => candidate.GetLatest(now));
        DateTimeOffset? justPassed = now - latest < MaxLateStart ? latest : null;
        var next = GetNextAfter(now);

        // If a late start were treated as an early start of the next occurrence, the occurrence that just passed wouldn't run. A start is therefore
        // considered early only in the last tenth of the interval between the two.
        var earlyWindow = justPassed is null ? MaxEarlyStart : Durations.Min(MaxEarlyStart, (next - justPassed.Value) / 10);
        var isEarly = next - now <= earlyWindow;
        return isEarly ? next : justPassed;
    }

    private Occurrence CreateOccurrence(DateTimeOffset due) => new(due, GetNextAfter(due) - due);

    private DateTimeOffset GetNextAfter(DateTimeOffset time) => _schedules.Min(candidate => candidate.GetNext(time));
}
