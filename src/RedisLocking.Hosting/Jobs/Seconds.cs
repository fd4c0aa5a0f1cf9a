namespace RedisLocking.Jobs;

/// <summary>Calculates with times in whole seconds.</summary>
internal static class Seconds
{
    public static DateTimeOffset Floor(DateTimeOffset time) => DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds());

    /// <summary>
    /// The first second at which a condition holds that is false at <paramref name="before"/> and true from some time up to
    /// <paramref name="after"/>.
    /// </summary>
    public static DateTimeOffset FindFirst(DateTimeOffset before, DateTimeOffset after, Func<DateTimeOffset, bool> holds)
    {
        var (low, high) = (before.ToUnixTimeSeconds(), after.ToUnixTimeSeconds());
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = holds(DateTimeOffset.FromUnixTimeSeconds(middle)) ? (low, middle) : (middle, high);
        }

        return DateTimeOffset.FromUnixTimeSeconds(high);
    }
}
