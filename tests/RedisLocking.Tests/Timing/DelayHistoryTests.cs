using RedisLocking.Timing;

namespace RedisLocking.Tests.Timing;

[Tier.Unit]
public sealed class DelayHistoryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Total_delay_equals_the_number_of_delayed_seconds_in_any_period_of_up_to_a_minute(int seed)
    {
        var random = new Random(seed);
        var history = new DelayHistory();
        List<int> delayedSeconds = [];
        var now = 0;
        while (now < 500)
        {
            var start = now + random.Next(5);
            now = start + random.Next(1, 5);
            history.Add(TimeSpan.FromSeconds(start), TimeSpan.FromSeconds(now));
            delayedSeconds.AddRange(Enumerable.Range(start, now - start));

            var since = now - random.Next(61);
            history.GetTotal(TimeSpan.FromSeconds(since)).TotalSeconds.ShouldBe(delayedSeconds.Count(second => second >= since));
        }
    }
}
