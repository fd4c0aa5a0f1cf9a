namespace RedisLocking.Jobs;

/// <summary>
/// Finds the moments at which a time zone changes its clocks. It asks the zone only for the offset of a moment. What .NET says about
/// invalid, ambiguous and daylight times is wrong where tzdata has a negative daylight saving, as in Ireland and Morocco.
/// </summary>
internal static class ClockChanges
{
    /// <summary>No zone changes its clocks twice in this time, or by more than this.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>The first change after <paramref name="from"/> and not after <paramref name="to"/>, both in whole seconds. Null if there is none.</summary>
    public static DateTimeOffset? FindChange(this TimeZoneInfo zone, DateTimeOffset from, DateTimeOffset to)
    {
        var offset = zone.GetUtcOffset(from);
        for (var before = from; before < to; before += Day)
        {
            var after = to - before > Day ? before + Day : to;
            if (zone.GetUtcOffset(after) != offset)
                return Seconds.FindFirst(before, after, time => zone.GetUtcOffset(time) != offset);
        }

        return null;
    }

    /// <summary>The earlier moment at which the clocks showed the same time, because they have gone back since. Null if there is none.</summary>
    public static DateTimeOffset? FindFirstPass(this TimeZoneInfo zone, DateTimeOffset time)
    {
        var former = zone.GetUtcOffset(time - Day);
        var earlier = time - (former - zone.GetUtcOffset(time));
        return earlier < time && zone.GetUtcOffset(earlier) == former ? earlier : null;
    }
}
