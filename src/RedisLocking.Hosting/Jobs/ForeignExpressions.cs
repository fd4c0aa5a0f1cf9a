using Cronos;

namespace RedisLocking.Jobs;

/// <summary>Rejects the cron expressions of Amazon EventBridge and Quartz that have a different meaning in this library.</summary>
internal static class ForeignExpressions
{
    // In both formats, the weekdays are numbered from 1.
    private static readonly string[] WeekdayNames = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    /// <exception cref="FormatException">The expression is in one of these formats. The message contains its equivalent.</exception>
    public static void ThrowIfMisread(string[] fields)
    {
        // The position of '?' in the day or the weekday field identifies the format. Quartz 4 doesn't require that character, and its
        // expressions can't be recognized without it.
        if (fields is [_, _, "?", _, _, _] or [_, _, _, _, "?", _])
            throw CreateEventBridgeError(fields);

        // Quartz can append a year, which the check of the field count reports.
        if (fields is [_, _, _, "?", _, var weekday] && !HasSameMeaning(weekday, ToNames(weekday)))
        {
            var start = string.Join(' ', fields[..5]);
            throw new FormatException(
                $"The cron expression '{start} {weekday}' appears to be in the Quartz format, in which weekday 1 is Sunday. Here, it is Monday. "
                + $"For the Quartz meaning, write '{start} {ToNames(weekday)}'. If 1 means Monday, replace '?' with '*'.");
        }
    }

    private static FormatException CreateEventBridgeError(string[] fields)
    {
        string[] equivalent = [fields[0].Replace("cron(", "", StringComparison.Ordinal), .. fields[1..4], ToNames(fields[4])];
        return new FormatException(
            $"The cron expression '{string.Join(' ', fields)}' appears to be in the Amazon EventBridge format, which ends with the year. "
            + $"Here, the first of six fields is the second. Write '{string.Join(' ', equivalent).Replace('?', '*')}' instead, which applies to every year.");
    }

    private static bool HasSameMeaning(string weekday, string otherWeekday) => TryParseWeekday(weekday) == TryParseWeekday(otherWeekday);

    private static CronExpression? TryParseWeekday(string weekday) => CronExpression.TryParse($"0 0 * * {weekday}", out var parsed) ? parsed : null;

    /// <summary>Replaces the numbered weekdays with their names. A field with a number outside 1 to 7 is in neither format, and is unchanged.</summary>
    private static string ToNames(string weekdayField)
    {
        // In items such as "2#1" and "*/2", the number after '#' or '/' is an ordinal or a step.
        var items = weekdayField.Split(',').Select(static item => (Days: item.Split('#', '/')[0], Item: item)).ToList();
        if (items.Exists(static item => item.Days.AsSpan().ContainsAny("089")))
            return weekdayField;

        return string.Join(',', items.Select(static item => string.Concat(item.Days.Select(ToName)) + item.Item[item.Days.Length..]));
    }

    private static string ToName(char character) => character is >= '1' and <= '7' ? WeekdayNames[character - '1'] : character.ToString();
}
