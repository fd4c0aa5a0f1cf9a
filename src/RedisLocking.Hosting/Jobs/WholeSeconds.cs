namespace RedisLocking.Jobs;

/// <summary>Provides calculations on times with a precision of one second.</summary>
internal static class WholeSeconds
{
    public static DateTimeOffset Floor(DateTimeOffset time) => DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds());

    /// <summary>
    /// Returns the first second at which the condition is true, using a binary search. The condition must be false at <paramref name="before"/>,
    /// and must stay true from some point until <paramref name="after"/>.
    /// </summary>
    public static DateTimeOffset FindFirst(DateTimeOffset before, DateTimeOffset after, Func<DateTimeOffset, bool> condition)
    {
        var low = before.ToUnixTimeSeconds();
        var high = after.ToUnixTimeSeconds();
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            if (condition(DateTimeOffset.FromUnixTimeSeconds(middle)))
                high = middle;
            else
                low = middle;
        }

        return DateTimeOffset.FromUnixTimeSeconds(high);
    }
}
