using System.Globalization;
using Cronos;

namespace RedisLocking.Jobs;

/// <summary>The occurrences of a cron expression in a time zone.</summary>
internal sealed class CronSchedule
{
    private const string Form = "Write five fields (minute hour day month weekday) such as '0 2 * * *', six with the seconds first, or a name such as '@daily'.";

    private const string AwsAdvice = "If the expression is from AWS, remove cron( ) and the last field, which is the year.";

    private readonly string[] _fields;
    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;
    private readonly bool _isInterval;

    private CronSchedule(string expression, string zone)
    {
        _fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        _expression = ParseExpression(expression, _fields);
        _zone = FindZone(zone);
        _isInterval = _fields is [var name]
            ? name.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
            : _fields[..^3].Any(static field => field.AsSpan().ContainsAny("*?-/"));

        var written = $"{string.Join(' ', _fields)} ({zone.Trim()})";
        Text = written.Length <= JobScheduler.MaxLength ? written : $"{_expression} ({zone.Trim()})";
    }

    /// <summary>The expression and the zone, as the record of a job keeps them.</summary>
    public string Text { get; }

    /// <summary>
    /// The weekday of an expression that looks like one for Quartz, if it has a number. Quartz counts from Sunday as 1, and cron from
    /// Monday.
    /// </summary>
    public string? NumberedWeekday =>
        _fields is [_, _, _, "?", _, var weekday] && weekday.Split(',').Any(static item => item.Split('#', '/')[0].Any(char.IsDigit)) ? weekday : null;

    /// <summary>Gets the equivalent five-field expression if this one is in the AWS format, or null if it isn't.</summary>
    public string? AwsEquivalent => IsAwsFormat(_fields) ? string.Join(' ', _fields[..5]).Replace('?', '*') : null;

    /// <exception cref="FormatException">The expression or the zone is wrong. The message gives the reason and the allowed form.</exception>
    public static CronSchedule Parse(string? expression, string? timeZone) => new(expression ?? "", timeZone ?? "");

    /// <summary>Reads a <see cref="Text"/>. Returns null if it has another form, or a zone that is unknown here.</summary>
    public static CronSchedule? TryRead(string text)
    {
        try
        {
            return text.Split(" (", 2) is [var expression, [.. var zone, ')']] ? new(expression, zone) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Whether the <see cref="Text"/> of another schedule means this one, however it is spelled.</summary>
    public bool IsSameAs(string text) => text == Text || (TryRead(text) is { } other && other._expression == _expression && other._zone.HasSameRules(_zone));

    public bool Has(DateTimeOffset time) => After(time.AddSeconds(-1)) == time;

    /// <summary>The earlier moment at which the clocks of the zone showed the same time. Null if there is none.</summary>
    public DateTimeOffset? FindFirstPass(DateTimeOffset time) => _zone.FindFirstPass(time);

    /// <summary>The occurrences after <paramref name="from"/> and not after <paramref name="to"/>.</summary>
    public IEnumerable<DateTimeOffset> Between(DateTimeOffset from, DateTimeOffset to)
    {
        for (var time = After(from); time <= to; time = After(time))
            yield return time;
    }

    /// <summary>The first occurrence after this time.</summary>
    /// <remarks>
    /// A time that the clocks skip is due when they jump. A time that they repeat is due once, unless the expression is an interval.
    /// Cronos gets only the time on the wall, because with some zones it answers with a time that is not later than the one it got.
    /// </remarks>
    public DateTimeOffset After(DateTimeOffset time)
    {
        // No occurrence lies between the time and "passed", and the offset holds at "known".
        var passed = Seconds.Floor(time);
        var (known, offset) = (passed, _zone.GetUtcOffset(passed));
        while (NextOnWall(passed, offset) is { } candidate)
        {
            if (_zone.FindChange(known, candidate) is { } change)
            {
                var jump = _zone.GetUtcOffset(change) - offset;
                if (candidate < change + jump)
                    return change;
                (passed, known, offset) = (change.AddSeconds(-1), change, offset + jump);
            }
            else if (_isInterval || _zone.FindFirstPass(candidate) is null)
            {
                return candidate;
            }
            else
            {
                passed = known = candidate;
            }
        }

        return DateTimeOffset.MaxValue;
    }

    /// <summary>The last occurrence that is not after this time.</summary>
    public DateTimeOffset AtOrBefore(DateTimeOffset time)
    {
        var (end, window) = (Seconds.Floor(time), TimeSpan.FromSeconds(1));
        while (After(end - window) > end)
            window *= 2;
        return Seconds.FindFirst(end - window, end, second => After(second) > end);
    }

    /// <summary>The next time that matches if the offset stays. Null if there is none. Every loop here ends because that time is later.</summary>
    private DateTimeOffset? NextOnWall(DateTimeOffset time, TimeSpan offset)
    {
        var wall = time.UtcDateTime + offset;
        return _expression.GetNextOccurrence(wall) switch
        {
            null => null,
            { } next when next > wall => new DateTimeOffset(next - offset),
            _ => throw new InvalidOperationException(
                $"The schedule {Text} has no next time that is later than {time.ToString("u", CultureInfo.InvariantCulture)}."),
        };
    }

    private static CronExpression ParseExpression(string text, string[] fields)
    {
        if (fields is not ({ Length: 5 or 6 } or [['@', ..]]))
            throw new FormatException($"The cron expression '{text}' has {fields.Length} fields. {Form}");

        try
        {
            var expression = CronExpression.Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            return expression.GetNextOccurrence(DateTime.UnixEpoch) is null ? throw new FormatException($"The cron expression '{text}' names a day that does not exist.") : expression;
        }
        catch (Exception mistake) when (mistake is CronFormatException or MissingSeedException)
        {
            var reason = mistake is MissingSeedException ? "H is not supported" : mistake.Message.Replace("The given cron expression has an invalid format. ", "", StringComparison.Ordinal).TrimEnd('.');
            var advice = IsAwsFormat(fields) ? $"{Form} {AwsAdvice}" : Form;
            throw new FormatException($"The cron expression '{text}' is wrong ({reason}). {advice}", mistake);
        }
    }

    // AWS has six fields with the year last, and requires '?' for either the day or the weekday. Here, those positions are the hour and the month.
    private static bool IsAwsFormat(string[] fields) => fields is [_, _, "?", _, _, _] or [_, _, _, _, "?", _];

    private static TimeZoneInfo FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name.Trim(), out var zone)
        ? zone
        : throw new FormatException($"The time zone '{name}' is unknown here. Use an IANA name such as 'Europe/Berlin'. A small container image may need the package tzdata.");
}
