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

            var (since, locks) = table.GetTopContended(maxCount: 1, includes: _ => true);

            (time.GetUtcNow() - since).ShouldBeInRange(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
            locks.Sum(statistics => statistics.Rejections).ShouldBe(rejectionTimes.Count(rejectedAt => rejectedAt >= since));
        }
    }
}
