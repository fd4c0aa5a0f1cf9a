namespace RedisLocking.TestSupport;

/// <summary>Pairs a cron expression with equivalent predicates.</summary>
/// <param name="Expression">The cron expression.</param>
/// <param name="IsInterval">Whether the schedule also occurs during the second pass of an hour that repeats when clocks go back.</param>
/// <param name="MatchesTime">A predicate for the hour and minute.</param>
/// <param name="MatchesDay">A predicate for the day, or null to match every day.</param>
public sealed record ReferenceSchedule(string Expression, bool IsInterval, Func<int, int, bool> MatchesTime, Func<DateTime, bool>? MatchesDay = null);

/// <summary>A test oracle that finds occurrences by checking the local time of every minute in 2027 and 2028.</summary>
public sealed class ScheduleOracle
{
    private const int MinutesPerDay = 24 * 60;
    private const int Days = 365 + 366;

    // The UTC offset, in minutes, at each minute.
    private readonly int[] _offsets = new int[Days * MinutesPerDay];

    private ScheduleOracle(TimeZoneInfo zone, int[] hourlyOffsets)
    {
        Zone = zone;
        for (var minute = 0; minute < _offsets.Length; minute++)
        {
            // Query the zone only in hours in which the offset changes, because doing so for every minute is slow.
            var hour = minute / 60;
            var isConstantHour = hourlyOffsets[hour] == hourlyOffsets[hour + 1];
            _offsets[minute] = isConstantHour ? hourlyOffsets[hour] : GetOffsetMinutes(zone, minute);
        }

        var changeMinutes = Enumerable.Range(1, _offsets.Length - 1).Where(minute => _offsets[minute] != _offsets[minute - 1]);
        Changes = [.. changeMinutes.Select(minute => Start.AddMinutes(minute))];
    }

    public static DateTimeOffset Start { get; } = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DateTimeOffset End { get; } = Start.AddDays(Days).AddMinutes(-1);

    /// <summary>Gets schedules that are affected by clock changes, which occur between 22:00 and 04:00, by 30 minutes to 2 hours, mostly on Sundays.</summary>
    public static IReadOnlyList<ReferenceSchedule> Schedules { get; } =
    [
        new("0 * * * *", IsInterval: true, (_, minute) => minute == 0),
        new("*/15 0-3 * * *", IsInterval: true, (hour, minute) => hour <= 3 && minute % 15 == 0),
        new("20 */2 * * *", IsInterval: true, (hour, minute) => hour % 2 == 0 && minute == 20),
        new("@daily", IsInterval: false, (hour, minute) => (hour, minute) is (0, 0)),
        new("30 0 * * *", IsInterval: false, (hour, minute) => (hour, minute) is (0, 30)),
        new("30 1 * * *", IsInterval: false, (hour, minute) => (hour, minute) is (1, 30)),
        new("0 2 * * *", IsInterval: false, (hour, minute) => (hour, minute) is (2, 0)),
        new("15,50 2,3 * * *", IsInterval: false, (hour, minute) => (hour, minute) is (2 or 3, 15 or 50)),
        new("59 23 * * *", IsInterval: false, (hour, minute) => (hour, minute) is (23, 59)),
        new("45 1,2 * * SUN", IsInterval: false, (hour, minute) => (hour, minute) is (1 or 2, 45), day => day.DayOfWeek == DayOfWeek.Sunday),
        new("30 2 L * *", IsInterval: false, (hour, minute) => (hour, minute) is (2, 30), day => day.AddDays(1).Day == 1),
        new("30 1 28 3 *", IsInterval: false, (hour, minute) => (hour, minute) is (1, 30), day => (day.Month, day.Day) is (3, 28)),
    ];

    public TimeZoneInfo Zone { get; }

    /// <summary>Gets the times at which the UTC offset changes.</summary>
    public IReadOnlyList<DateTimeOffset> Changes { get; }

    /// <summary>Returns an oracle for each system time zone, skipping zones that match a previous zone in every hour of the two years.</summary>
    public static IEnumerable<ScheduleOracle> ForAllZones()
    {
        var seen = new HashSet<string>();
        foreach (var zone in TimeZoneInfo.GetSystemTimeZones())
        {
            int[] hourlyOffsets = [.. Enumerable.Range(0, (Days * 24) + 1).Select(hour => GetOffsetMinutes(zone, hour * 60))];
            var changes = Enumerable.Range(0, hourlyOffsets.Length).Where(hour => hour == 0 || hourlyOffsets[hour] != hourlyOffsets[hour - 1]);

            // Ireland has the same offsets as Britain, but defines winter time as the adjustment, so the offsets alone don't distinguish them.
            var changeList = string.Join(' ', changes.Select(hour => (hour, hourlyOffsets[hour])));
            var signature = $"{zone.BaseUtcOffset} {zone.IsDaylightSavingTime(Start)} {changeList}";
            if (seen.Add(signature))
                yield return new ScheduleOracle(zone, hourlyOffsets);
        }
    }

    /// <summary>Returns the occurrences after <see cref="Start"/>, up to and including <see cref="End"/>.</summary>
    public IReadOnlyList<DateTimeOffset> Find(ReferenceSchedule schedule)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        bool[] matchesMinuteOfDay = [.. Enumerable.Range(0, MinutesPerDay).Select(minute => schedule.MatchesTime(minute / 60, minute % 60))];
        var found = new List<DateTimeOffset>();
        var latestLocalMinute = _offsets[0];
        for (var minute = 1; minute < _offsets.Length; minute++)
        {
            var localMinute = minute + _offsets[minute];
            var isRepeatedMinute = localMinute <= latestLocalMinute;
            var isDue = isRepeatedMinute && schedule.IsInterval && Matches(localMinute);

            // This loop runs more than once when clocks go forward.
            while (latestLocalMinute < localMinute)
            {
                latestLocalMinute++;
                isDue |= Matches(latestLocalMinute);
            }

            if (isDue)
                found.Add(Start.AddMinutes(minute));
        }

        return found;

        bool Matches(int localMinute) =>
            matchesMinuteOfDay[(localMinute + MinutesPerDay) % MinutesPerDay]
            && (schedule.MatchesDay?.Invoke(Start.DateTime.AddMinutes(localMinute)) ?? true);
    }

    private static int GetOffsetMinutes(TimeZoneInfo zone, int minute) => (int)zone.GetUtcOffset(Start.AddMinutes(minute)).TotalMinutes;
}
