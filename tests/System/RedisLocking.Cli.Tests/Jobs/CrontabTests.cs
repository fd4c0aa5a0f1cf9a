using System.Globalization;
using RedisLocking.Cli.Jobs;

namespace RedisLocking.Cli.Tests.Jobs;

public sealed class CrontabTests
{
    [Theory]
    [InlineData("0 2 * * *", "UTC", "2027-01-05 02:00:00.4", "2027-01-05T02:00:00Z")]
    [InlineData("0 2 * * *", "UTC", "2027-01-05 01:58:00", "2027-01-05T02:00:00Z")]
    [InlineData("0 2 * * *", "UTC", "2027-01-05 02:19:00", "2027-01-05T02:00:00Z")]
    [InlineData("@daily", "UTC", "2027-01-04 23:58:00", "2027-01-05T00:00:00Z")]
    [InlineData("*/5 * * * *", "UTC", "2027-01-05 02:03:00", "2027-01-05T02:00:00Z")]
    [InlineData("*/5 * * * *", "UTC", "2027-01-05 02:04:40", "2027-01-05T02:05:00Z")]
    [InlineData("*/20 * * * *", "UTC", "2027-01-05 02:18:00", "2027-01-05T02:20:00Z")]
    [InlineData("*/5 * * * *", "UTC", "2027-01-05 02:07:00", "2027-01-05T02:05:00Z")]
    [InlineData("* * * * *", "UTC", "2027-01-05 02:07:01", "2027-01-05T02:07:00Z")]
    [InlineData("0 2 * * *", "Asia/Kolkata", "2027-01-04 20:30:01", "2027-01-04T20:30:00Z")]
    public void Early_or_late_start_maps_to_its_occurrence(string expression, string zone, string now, string due) =>
        GetOccurrence(expression, zone, now).ToString().ShouldBe(due);

    [Theory]
    [InlineData("2027-03-28 01:00:01", "2027-03-28T01:00:00Z")]
    [InlineData("2027-10-31 00:30:01", "2027-10-31T00:30:00Z")]
    [InlineData("2027-10-31 01:30:01", "2027-10-31T00:30:00Z")]
    [InlineData("2027-10-31 01:45:00", "2027-10-31T00:30:00Z")]
    public void Time_skipped_or_repeated_by_daylight_saving_is_due_when_cron_runs_it(string now, string due) =>
        GetOccurrence("30 2 * * *", "Europe/Berlin", now).ToString().ShouldBe(due);

    [Theory]
    [InlineData("2027-01-01 02:00:01", 3)]
    [InlineData("2027-01-04 02:00:01", 7)]
    public void Schedule_matches_either_the_day_of_the_month_or_the_weekday(string now, int daysUntilNext) =>
        GetOccurrence("0 2 1 * MON", "UTC", now).UntilNext.ShouldBe(TimeSpan.FromDays(daysUntilNext));

    [Theory]
    [InlineData("2027-01-04 02:00:01")]
    [InlineData("2027-01-06 02:00:01")]
    [InlineData("2027-01-11 02:00:01")]
    public void Day_step_with_a_weekday_is_due_when_cron_or_Kubernetes_runs_it(string now) =>
        GetOccurrence("0 2 */5 * MON", "UTC", now).ToString().ShouldStartWith(now[..10]);

    [Theory]
    [InlineData("2027-01-05 01:30:00")]
    [InlineData("2027-01-05 02:30:00")]
    public void Start_far_from_any_occurrence_is_rejected(string now) =>
        FindOccurrence("0 2 * * *", "UTC", now).ShouldBeNull();

    private static Occurrence GetOccurrence(string expression, string zone, string now) => FindOccurrence(expression, zone, now).ShouldNotBeNull();

    private static Occurrence? FindOccurrence(string expression, string zone, string now) =>
        new Crontab(expression, zone).FindOccurrence(DateTimeOffset.Parse(now, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal));
}
