using Cronos;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Compares schedules with independent calculations in every time zone, over two years.</summary>
[Tier.Unit]
public sealed class ScheduleOracleTests
{
    [Fact]
    [Tier.Campaign]
    public void Occurrences_match_a_minute_by_minute_scan_in_every_time_zone()
    {
        var zonesWithTransitions = new List<string>();
        foreach (var oracle in ScheduleOracle.ForAllZones())
        {
            if (oracle.Changes.Count > 0)
                zonesWithTransitions.Add(oracle.Zone.Id);
            foreach (var reference in ScheduleOracle.Schedules)
                Compare(oracle, reference);
        }

        zonesWithTransitions.Count.ShouldBeGreaterThan(20, "the machine needs the package tzdata");
    }

    /// <summary>Cronos can also apply the time zone itself, which gives an independent result to compare with.</summary>
    [Theory]
    [Tier.System, CpuIntensive]
    [InlineData("Europe/Berlin")]
    [InlineData("America/New_York")]
    [InlineData("America/Santiago")]
    [InlineData("America/Havana")]
    [InlineData("Australia/Lord_Howe")]
    public void Occurrences_match_Cronos_in_the_time_zones_that_it_handles_correctly(string zoneName)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(zoneName);
        string[] otherExpressions = ["@hourly", "0 1/1 * * *", "0,30 1-2 * * *", "0/30 30 1,2 * * ?"];
        foreach (var text in ScheduleOracle.Schedules.Select(reference => reference.Expression).Concat(otherExpressions))
        {
            var hasSecondsField = text.Split(' ').Length == 6;
            var expression = CronExpression.Parse(text, hasSecondsField ? CronFormat.IncludeSeconds : CronFormat.Standard);
            var expected = expression.GetOccurrences(ScheduleOracle.Start, ScheduleOracle.End, zone, fromInclusive: false, toInclusive: true);

            FindDifference(CronSchedule.Parse(text, zoneName).GetOccurrences(ScheduleOracle.Start, ScheduleOracle.End), expected).ShouldBeNull(text);
        }
    }

    // Windows doesn't have this time zone.
    [Fact]
    [Tier.System]
    public void Occurrences_match_Cronos_in_a_time_zone_that_changes_by_two_hours() =>
        Occurrences_match_Cronos_in_the_time_zones_that_it_handles_correctly("Antarctica/Troll");

    private static void Compare(ScheduleOracle oracle, ReferenceSchedule reference)
    {
        var schedule = CronSchedule.Parse(reference.Expression, oracle.Zone.Id);
        var expected = oracle.Find(reference);
        var where = $"{reference.Expression} in {oracle.Zone.Id}";
        FindDifference(schedule.GetOccurrences(ScheduleOracle.Start, ScheduleOracle.End), expected).ShouldBeNull(where);

        // A host can query the schedule at any time, not only at an occurrence.
        DateTimeOffset[] sorted = [.. expected];
        foreach (var now in oracle.Changes.SelectMany(GetTimesAround))
        {
            // Without an exact match, BinarySearch returns the complement of the next occurrence's index.
            var index = Array.BinarySearch(sorted, now);
            var next = index >= 0 ? index + 1 : ~index;
            if (next == 0 || next == sorted.Length)
                continue;

            var found = (schedule.GetLatest(now), schedule.GetNext(now));
            if (found != (sorted[next - 1], sorted[next]))
                Assert.Fail($"{where} at {now:O}: the latest and next occurrences are {found}, but should be {(sorted[next - 1], sorted[next])}.");
        }
    }

    // Covers about 2.5 hours on each side. The step is just under 10 minutes, so that the times don't all fall on whole minutes.
    private static IEnumerable<DateTimeOffset> GetTimesAround(DateTimeOffset transition) =>
        Enumerable.Range(-15, 31).Select(step => transition.AddSeconds(step * 599.5));

    // Describes the first difference, or returns null. The appended MaxValue makes a difference in length visible to Zip.
    private static string? FindDifference(IEnumerable<DateTimeOffset> found, IEnumerable<DateTimeOffset> expected) =>
        found.Append(DateTimeOffset.MaxValue)
            .Zip(expected.Append(DateTimeOffset.MaxValue))
            .Where(pair => pair.First != pair.Second)
            .Select(pair => $"found {pair.First:u}, but expected {pair.Second:u}")
            .FirstOrDefault();
}
