using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Contention;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Tests.Contention;

[Tier.Unit]
public sealed class ContentionTableTests
{
    private const string LockName = "order:1";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Contention_statistics_cover_the_last_five_to_ten_minutes_after_any_idle_time(int seed)
    {
        var random = new Random(seed);
        var time = new FakeTimeProvider();
        var table = new ContentionTable(time);
        List<DateTimeOffset> rejectionTimes = [];

        // A service that has just started has less than five minutes of statistics.
        time.Advance(TimeSpan.FromMinutes(5));
        for (var step = 0; step < 200; step++)
        {
            rejectionTimes.Add(time.GetUtcNow());
            table.Observe(new LockEvent(LockEventType.Refused, LockName, time.GetUtcNow(), Waited: 1));
            time.Advance(TimeSpan.FromSeconds(random.Next(15 * 60)));

            var (since, locks, _) = table.GetContended(includes: _ => true);

            (time.GetUtcNow() - since).ShouldBeInRange(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
            locks.Sum(statistics => statistics.Rejections).ShouldBe(rejectionTimes.Count(rejectedAt => rejectedAt >= since));
        }
    }

    [Theory]
    [InlineData(0.00004, 0)]
    [InlineData(0.0129, 0.012)]
    [InlineData(5.004, 5)]
    [InlineData(30.01, 30)]
    [InlineData(60.02, 60)]
    [InlineData(3_699, 3_600)]
    public void Percentile_is_the_wait_rounded_down_to_two_significant_digits(double waited, double expected)
    {
        var table = new ContentionTable(new FakeTimeProvider());

        table.Observe(new LockEvent(LockEventType.Refused, LockName, At: default, Waited: waited));

        var statistics = table.GetContended(_ => true).Locks.ShouldHaveSingleItem();
        (statistics.P50, statistics.P99).ShouldBe((expected, expected));
    }

    [Fact]
    public void Percentiles_include_canceled_waits_and_both_periods()
    {
        var time = new FakeTimeProvider();
        var table = new ContentionTable(time);
        for (var seconds = 1; seconds <= 100; seconds++)
        {
            table.Observe(new LockEvent(LockEventType.Refused, LockName, time.GetUtcNow(), Waited: seconds) { Canceled = seconds > 40 });
            time.Advance(TimeSpan.FromSeconds(4));
        }

        table.GetContended(_ => true).Locks.ShouldBe([new LockContention(LockName, Acquisitions: 0, Rejections: 40, Cancellations: 60, P50: 50, P99: 99)]);
    }

    [Fact]
    public void Contention_statistics_are_incomplete_when_the_table_is_full()
    {
        var table = new ContentionTable(new FakeTimeProvider());
        table.GetContended(_ => true).IsComplete.ShouldBeTrue();

        for (var number = 0; number <= ContentionTable.MaxLocks; number++)
            table.Observe(new LockEvent(LockEventType.Refused, $"order:{number}", At: default, Waited: 0));

        table.GetContended(_ => true).IsComplete.ShouldBeFalse();
    }

    [Fact]
    public void Locks_are_ranked_by_the_sum_of_their_rejections_and_waits()
    {
        var table = new ContentionTable(new FakeTimeProvider());

        table.Observe(new LockEvent(LockEventType.HandedOff, "one long wait", At: default, Waited: 30));
        table.Observe(new LockEvent(LockEventType.Refused, "one rejection", At: default, Waited: 0));
        table.Observe(new LockEvent(LockEventType.Refused, "both", At: default, Waited: 0));
        table.Observe(new LockEvent(LockEventType.HandedOff, "both", At: default, Waited: 0.1));
        table.Observe(new LockEvent(LockEventType.Granted, "free", At: default, Waited: 0));
        table.Observe(new LockEvent(LockEventType.Refused, "canceled while free", At: default, Waited: 0) { Canceled = true });

        table.GetContended(_ => true).Locks.Select(statistics => statistics.Name).ShouldBe(["both", "one long wait", "one rejection"]);
    }

    [Fact]
    public void Uncontended_locks_do_not_displace_a_contended_lock()
    {
        var table = new ContentionTable(new FakeTimeProvider());
        for (var number = 0; number <= ContentionTable.MaxLocks; number++)
            table.Observe(new LockEvent(LockEventType.Granted, $"free:{number}", At: default, Waited: 0));

        table.Observe(new LockEvent(LockEventType.Refused, LockName, At: default, Waited: 0));

        var (_, locks, isComplete) = table.GetContended(_ => true);
        locks.ShouldHaveSingleItem().Name.ShouldBe(LockName);
        isComplete.ShouldBeTrue();
    }
}
