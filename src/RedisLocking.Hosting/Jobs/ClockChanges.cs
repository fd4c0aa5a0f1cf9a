namespace RedisLocking.Jobs;

/// <summary>
/// Finds the transitions at which a time zone changes its UTC offset. This class relies only on <c>GetUtcOffset</c>, because .NET reports
/// invalid, ambiguous and daylight times incorrectly where tzdata has negative daylight saving time, as in Ireland and Morocco.
/// </summary>
internal static class ClockChanges
{
    /// <summary>The search step. No time zone changes its offset twice within this time, or by more than this amount.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns the first transition after <paramref name="from"/> and no later than <paramref name="to"/>, or null if there is none. Both times
    /// must be whole seconds.
    /// </summary>
    public static DateTimeOffset? FindTransition(this TimeZoneInfo zone, DateTimeOffset from, DateTimeOffset to)
    {
        var offset = zone.GetUtcOffset(from);
        for (var before = from; before < to; before += Day)
        {
            var after = to - before > Day ? before + Day : to;
            if (zone.GetUtcOffset(after) != offset)
                return WholeSeconds.FindFirst(before, after, time => zone.GetUtcOffset(time) != offset);
        }

        return null;
    }

    /// <summary>If the local time is repeated because the clocks were set back, returns its first instance. Otherwise, returns null.</summary>
    public static DateTimeOffset? FindFirstInstance(this TimeZoneInfo zone, DateTimeOffset time)
    {
        var previousOffset = zone.GetUtcOffset(time - Day);
        var setBackBy = previousOffset - zone.GetUtcOffset(time);
        var firstInstance = time - setBackBy;
        var isRepeated = firstInstance < time && zone.GetUtcOffset(firstInstance) == previousOffset;
        return isRepeated ? firstInstance : null;
    }
}
