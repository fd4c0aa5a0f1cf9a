using RedisLocking.Cli.Measuring;

namespace RedisLocking.Cli.Tests.Measuring;

public sealed class MeasurementTests
{
    [Fact]
    public void Percentiles_of_100_samples_are_measured_values()
    {
        var percentiles = Percentiles.From([.. Enumerable.Range(1, 100).Reverse().Select(number => TimeSpan.FromSeconds(number))]);

        percentiles.ShouldBe(new Percentiles(100, 50, 99));
    }

    [Theory]
    [InlineData(0.0001, 1)]
    [InlineData(0.030, 1)]
    [InlineData(0.040, 2)]
    [InlineData(0.500, 30)]
    [InlineData(1000, 3600)]
    public void Recommended_TTL_covers_thirty_slow_round_trips(double roundTrip, double ttl) => Measurement.GetMinTtl(roundTrip).ShouldBe(ttl);
}
