using Cronos;

namespace RedisLocking.Jobs;

/// <summary>Rewrites a cron expression that has a special day in a list, such as <c>15,L</c> or <c>MON#1,MON#3</c>, which Cronos rejects.</summary>
internal static class SpecialDayLists
{
    /// <summary>Returns valid expressions that together have the intended occurrences, or null if the expression has a different error.</summary>
    public static IReadOnlyList<string>? Split(string[] fields)
    {
        if (fields is not [.. var timeFields, var days, var month, var weekdays])
            return null;

        var format = fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
        List<string> expressions = [];
        foreach (var day in SplitList(days, IsSpecialDay))
        {
            foreach (var weekday in SplitList(weekdays, IsSpecialWeekday))
                expressions.Add(string.Join(' ', [.. timeFields, day, month, weekday]));
        }

        var isRewritten = expressions.Count > 1 && expressions.TrueForAll(expression => IsValid(expression, format));
        return isRewritten ? expressions : null;
    }

    /// <summary>Returns one list of the ordinary items, if there are any, followed by each special item.</summary>
    private static IEnumerable<string> SplitList(string field, Func<string, bool> isSpecial)
    {
        var items = field.Split(',').ToLookup(isSpecial);
        return items.Contains(false) ? items[true].Prepend(string.Join(',', items[false])) : items[true];
    }

    private static bool IsSpecialDay(string item) => item.AsSpan().ContainsAny("LWlw");

    private static bool IsSpecialWeekday(string item) => item.AsSpan().ContainsAny("Ll#");

    private static bool IsValid(string expression, CronFormat format)
    {
        try
        {
            CronExpression.Parse(expression, format);
            return true;
        }
        catch (Exception error) when (error is CronFormatException or MissingSeedException)
        {
            return false;
        }
    }
}
