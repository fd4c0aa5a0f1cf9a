using Cronos;

namespace RedisLocking.Jobs;

/// <summary>The occurrences of a cron expression in a time zone.</summary>
internal sealed class CronSchedule
{
    private const string Form = "Write five fields (minute hour day month weekday) such as '0 2 * * *', six with the seconds first, or a name such as '@daily'.";

    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;

    private CronSchedule(CronExpression expression, TimeZoneInfo zone) => (_expression, _zone) = (expression, zone);

    /// <exception cref="FormatException">The expression or the zone is wrong. The message gives the reason and the allowed form.</exception>
    public static CronSchedule Parse(string? expression, string? timeZone) => new(ParseExpression(expression ?? ""), FindZone(timeZone ?? ""));

    /// <summary>The first occurrence after this time.</summary>
    public DateTimeOffset After(DateTimeOffset time) => _expression.GetNextOccurrence(time, _zone)?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    /// <summary>The last occurrence that is not after this time.</summary>
    /// <remarks>
    /// It searches forwards from ever earlier times. Searching backwards, Cronos gives another time to an occurrence that daylight saving
    /// time skips, and the job would run twice.
    /// </remarks>
    public DateTimeOffset AtOrBefore(DateTimeOffset time)
    {
        var window = TimeSpan.FromSeconds(1);
        while (After(time - window) > time)
            window *= 2;

        var latest = After(time - window);
        for (var next = latest; next <= time; next = After(next))
            latest = next;
        return latest;
    }

    private static CronExpression ParseExpression(string text)
    {
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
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
            throw new FormatException($"The cron expression '{text}' is wrong ({reason}). {Form}", mistake);
        }
    }

    private static TimeZoneInfo FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name.Trim(), out var zone)
        ? zone
        : throw new FormatException($"The time zone '{name}' is unknown here. Use an IANA name such as 'Europe/Berlin'. A small container image may need the package tzdata.");
}
