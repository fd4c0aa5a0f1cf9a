using System.Globalization;
using Cronos;

namespace RedisLocking.Jobs;

/// <summary>Calculates the occurrences of a cron expression in a time zone.</summary>
internal sealed class CronSchedule
{
    private const string FormatAdvice =
        "Write five fields (minute hour day month weekday) such as '0 2 * * *', six with the seconds first, or a name such as '@daily'.";

    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;
    private readonly bool _isInterval;

    private CronSchedule(string expression, string zone)
    {
        var fields = SplitFields(expression);
        _expression = ParseExpression(expression, fields);
        _zone = FindZone(zone);
        _isInterval = IsInterval(fields);

        // If the text is too long for the job record, use the normalized form that Cronos produces.
        var originalText = $"{string.Join(' ', fields)} ({zone.Trim()})";
        Text = originalText.Length <= JobScheduler.MaxLength ? originalText : $"{_expression} ({zone.Trim()})";
    }

    /// <summary>Gets the expression and the time zone, in the form in which the job record stores them.</summary>
    public string Text { get; }

    /// <summary>Parses a cron expression and the name of a time zone.</summary>
    /// <exception cref="FormatException">The expression or the time zone is invalid. The message includes the reason and the allowed format.</exception>
    public static CronSchedule Parse(string? expression, string? timeZone)
    {
        expression ??= "";
        ForeignExpressions.ThrowIfMisread(SplitFields(expression));
        return new CronSchedule(expression, timeZone ?? "");
    }

    /// <summary>
    /// Parses a <see cref="Text"/> value, such as <c>0 2 * * * (Europe/Berlin)</c>. Returns null if it has a different format, or a time zone that this
    /// machine doesn't have.
    /// </summary>
    public static CronSchedule? TryParseText(string text)
    {
        try
        {
            return text.Split(" (", 2) is [var expression, [.. var zone, ')']] ? new(expression, GetLocalZoneId(zone)) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Determines whether the <see cref="Text"/> of another schedule is equivalent to this schedule, even if it's written differently.</summary>
    public bool IsSameAs(string text) =>
        text == Text || (TryParseText(text) is { } other && other._expression == _expression && other._zone.HasSameRules(_zone));

    public bool Contains(DateTimeOffset time) => GetNext(time.AddSeconds(-1)) == time;

    /// <inheritdoc cref="ClockChanges.FindFirstInstance"/>
    public DateTimeOffset? FindFirstInstance(DateTimeOffset time) => _zone.FindFirstInstance(time);

    /// <summary>Determines whether an occurrence is at a daylight saving transition, or is the second instance of a repeated local time.</summary>
    public bool IsAffectedByClockChange(DateTimeOffset occurrence) =>
        _zone.GetUtcOffset(occurrence.AddSeconds(-1)) != _zone.GetUtcOffset(occurrence) || FindFirstInstance(occurrence) is not null;

    /// <summary>Returns the occurrences after <paramref name="from"/> and no later than <paramref name="to"/>.</summary>
    public IEnumerable<DateTimeOffset> GetOccurrences(DateTimeOffset from, DateTimeOffset to)
    {
        for (var time = GetNext(from); time <= to; time = GetNext(time))
            yield return time;
    }

    /// <summary>Returns the first occurrence after the specified time.</summary>
    /// <remarks>
    /// If a daylight saving transition skips a local time, that occurrence is due at the transition. If a transition repeats a local time, that occurrence
    /// is due only once, unless the expression is an interval, such as <c>*/5 * * * *</c>. This method handles transitions itself and passes only
    /// wall-clock times to the Cronos library, because for some time zones, Cronos returns an occurrence that isn't later than its input.
    /// </remarks>
    public DateTimeOffset GetNext(DateTimeOffset time)
    {
        // The search continues after searchStart. It assumes a constant UTC offset, which is known to apply at offsetValidAt.
        var searchStart = WholeSeconds.Floor(time);
        var offsetValidAt = searchStart;
        var offset = _zone.GetUtcOffset(searchStart);
        while (FindNextAtOffset(searchStart, offset) is { } candidate)
        {
            if (_zone.FindTransition(offsetValidAt, candidate) is { } transition)
            {
                var offsetChange = _zone.GetUtcOffset(transition) - offset;
                var isSkippedLocalTime = candidate < transition + offsetChange;
                if (isSkippedLocalTime)
                    return transition;

                // The candidate was calculated with an outdated offset. Search again from the transition, including the transition itself.
                searchStart = transition.AddSeconds(-1);
                offsetValidAt = transition;
                offset += offsetChange;
            }
            else if (_isInterval || _zone.FindFirstInstance(candidate) is null)
            {
                return candidate;
            }
            else
            {
                // The candidate is the second instance of a repeated local time, which is due only at its first instance.
                searchStart = candidate;
                offsetValidAt = candidate;
            }
        }

        return DateTimeOffset.MaxValue;
    }

    /// <summary>Returns the last occurrence that is no later than the specified time.</summary>
    public DateTimeOffset GetLatest(DateTimeOffset time)
    {
        // Cronos searches only forward. Double a window that ends at the specified time until it contains an occurrence. The latest occurrence is then
        // the first second in the window whose next occurrence is beyond the end of the window.
        var end = WholeSeconds.Floor(time);
        var window = TimeSpan.FromSeconds(1);
        while (GetNext(end - window) > end)
            window *= 2;
        return WholeSeconds.FindFirst(end - window, end, second => GetNext(second) > end);
    }

    /// <summary>
    /// Returns the next matching time, assuming that the UTC offset doesn't change, or null if there is none. The result is always later than the
    /// input, which guarantees that the loops in this class terminate.
    /// </summary>
    private DateTimeOffset? FindNextAtOffset(DateTimeOffset time, TimeSpan offset)
    {
        var wallClockTime = time.UtcDateTime + offset;
        return _expression.GetNextOccurrence(wallClockTime) switch
        {
            null => null,
            { } next when next > wallClockTime => new DateTimeOffset(next - offset),
            _ => throw new InvalidOperationException(
                $"The schedule {Text} did not produce an occurrence later than {time.ToString("u", CultureInfo.InvariantCulture)}."),
        };
    }

    // A null separator matches any white space.
    private static string[] SplitFields(string expression) => expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static CronExpression ParseExpression(string text, string[] fields)
    {
        var isName = fields is [['@', ..]]; // For example, "@daily".
        if (!isName && fields.Length is not (5 or 6))
            throw new FormatException($"The cron expression '{text}' has {fields.Length} fields. {FormatAdvice}");

        try
        {
            var expression = CronExpression.Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            if (expression.GetNextOccurrence(DateTime.UnixEpoch) is null)
                throw new FormatException($"The cron expression '{text}' specifies a day that does not exist.");
            return expression;
        }
        catch (Exception error) when (error is CronFormatException or MissingSeedException)
        {
            if (SpecialDayLists.Split(fields) is { } parts)
            {
                throw new FormatException(
                    $"The cron expression '{text}' is invalid, because L, W and # cannot be part of a list. "
                    + $"Register the job under a separate name for each of these expressions: '{string.Join("' and '", parts)}'.",
                    error);
            }

            var reason = error is MissingSeedException
                ? "H is not supported"
                : error.Message.Replace("The given cron expression has an invalid format. ", "", StringComparison.Ordinal).TrimEnd('.');
            throw new FormatException($"The cron expression '{text}' is invalid ({reason}). {FormatAdvice}", error);
        }
    }

    // An expression is an interval if it's @hourly, @every_minute or @every_second, or if one of its time fields, which precede the three date
    // fields, has a wildcard, a range or a step.
    private static bool IsInterval(string[] fields)
    {
        if (fields is [var name])
            return name.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND";

        return fields[..^3].Any(static field => field.AsSpan().ContainsAny("*?-/"));
    }

    // The machine that recorded a schedule might support Windows IDs although this one doesn't.
    private static string GetLocalZoneId(string recordedId) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(recordedId, out _) ? recordedId : WindowsTimeZones.IanaIds.GetValueOrDefault(recordedId, recordedId);

    private static TimeZoneInfo FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name.Trim(), out var zone)
        ? zone
        : throw new FormatException(
            $"The time zone '{name}' is unknown on this machine. Use an IANA name such as 'Europe/Berlin'. "
            + "A small container image may need the package tzdata.");
}
