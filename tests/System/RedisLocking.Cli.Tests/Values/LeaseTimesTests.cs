using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Tests.Values;

public sealed class LeaseTimesTests
{
    public static TheoryData<double> Ttls => [0.1, 0.5, 1, 5, 30, 600, 86_400];

    [Theory]
    [MemberData(nameof(Ttls))]
    public void Renewal_warning_and_expiry_are_ordered_for_any_TTL_and_grace_period(double seconds)
    {
        var ttl = TimeSpan.FromSeconds(seconds);
        foreach (var grace in (TimeSpan[])[TimeSpan.Zero, LeaseTimes.GetDefaultGrace(ttl), LeaseTimes.GetMaxGrace(ttl)])
        {
            var times = new LeaseTimes(ttl, grace);
            times.RenewAt.ShouldBeGreaterThan(TimeSpan.Zero);
            times.TerminateAt.ShouldBeGreaterThan(times.RenewAt);
            times.KillAt.ShouldBe(times.TerminateAt + grace);
            times.KillAt.ShouldBeLessThan(ttl);
        }
    }

    [Fact]
    public void Default_grace_period_is_10_seconds_for_a_TTL_of_30_seconds() =>
        LeaseTimes.GetDefaultGrace(TimeSpan.FromSeconds(30)).ShouldBe(TimeSpan.FromSeconds(10));
}
