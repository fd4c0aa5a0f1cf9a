using System.Globalization;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>One time at which a job is due.</summary>
/// <param name="Due">The time, which names the occurrence on all hosts.</param>
/// <param name="UntilNext">The time from it to the next occurrence.</param>
internal sealed record Occurrence(DateTimeOffset Due, TimeSpan UntilNext)
{
    public override string ToString() => Due.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}

/// <summary>Finds the occurrence for which a scheduler has started redislock.</summary>
internal sealed class Crontab
{
    /// <summary>A scheduler on another machine, as in Kubernetes, has another clock.</summary>
    private static readonly TimeSpan MostEarly = TimeSpan.FromMinutes(5);

    /// <summary>Enough to start a container, and less than a wrong time zone causes.</summary>
    private static readonly TimeSpan MostLate = TimeSpan.FromMinutes(20);

    private readonly string _expression;
    private readonly string _zone;
    private readonly CronSchedule[] _schedules;

    /// <exception cref="FailedException">The expression or the zone is wrong.</exception>
    public Crontab(string expression, string zone)
    {
        (_expression, _zone) = (expression, zone);
        try
        {
            var whole = CronSchedule.Parse(expression, zone);
            Text = whole.Text;

            // If both days are restricted, cron starts the job when either matches. The library would need both to match.
            // Kubernetes counts */5 as restricted and cron does not, so the days of Kubernetes include those of cron.
            var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            _schedules = fields is [.. var time, not ("*" or "?" or "*/1") and var day, var month, not ("*" or "?" or "*/1") and var weekday]
                ? [CronSchedule.Parse(string.Join(' ', [.. time, day, month, "*"]), zone), CronSchedule.Parse(string.Join(' ', [.. time, "*", month, weekday]), zone)]
                : [whole];
        }
        catch (FormatException mistake)
        {
            throw FailedException.Usage(mistake.Message);
        }
    }

    /// <inheritdoc cref="CronSchedule.Text"/>
    public string Text { get; }

    /// <summary>The occurrence that has just passed, or is about to come. Cron fires by the clock of its host, so that clock finds the right one even if it is wrong.</summary>
    /// <exception cref="FailedException">No occurrence is near.</exception>
    public Occurrence Near(DateTimeOffset now)
    {
        var due = FindDue(now) ?? FindRepeated(now) ?? throw FailedException.Usage(string.Create(
            CultureInfo.InvariantCulture,
            $"'{_expression}' in the time zone {_zone} is not due: it is {now:u}, and the next occurrence is at {After(now):u}. "
            + $"A start may be {MostEarly.TotalMinutes} minutes early or {MostLate.TotalMinutes} minutes late. "
            + $"Give --cron and --time-zone the schedule and the zone of the scheduler, or leave them out to run the command now."));
        return new Occurrence(due, After(due) - due);
    }

    /// <summary>Kubernetes starts a job again when the clocks repeat its time. That is a second start for the occurrence of the first pass.</summary>
    private DateTimeOffset? FindRepeated(DateTimeOffset now)
    {
        foreach (var offset in (ReadOnlySpan<TimeSpan>)[TimeSpan.Zero, MostEarly, -MostLate])
        {
            if (_schedules[0].FindFirstPass(now + offset) is { } first && FindDue(first - offset) is { } due)
                return due;
        }

        return null;
    }

    private DateTimeOffset? FindDue(DateTimeOffset now)
    {
        var latest = _schedules.Max(one => one.AtOrBefore(now));
        DateTimeOffset? last = now - latest < MostLate ? latest : null;
        var next = After(now);

        // A late start that is taken for an early one loses its occurrence, so only the last tenth of an interval counts as early.
        var isEarly = next - now <= (last is null ? MostEarly : Durations.Min(MostEarly, (next - last.Value) / 10));
        return isEarly ? next : last;
    }

    private DateTimeOffset After(DateTimeOffset time) => _schedules.Min(one => one.After(time));
}
