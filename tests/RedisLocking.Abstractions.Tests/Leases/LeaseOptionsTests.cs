namespace RedisLocking.Abstractions.Tests.Leases;

[Tier.Unit]
public sealed class LeaseOptionsTests
{
    [Fact]
    public void Default_lease_options_defer_to_the_provider()
    {
        var options = new LeaseOptions();

        options.Ttl.ShouldBeNull();
        options.MaxHold.ShouldBeNull();
        LeaseOptions.DefaultTtl.ShouldBe(TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData("00:00:00.1")]
    [InlineData("00:00:30")]
    [InlineData("1.00:00:00")]
    public void Ttl_within_its_limits_is_accepted(string ttl) => new LeaseOptions { Ttl = Parse(ttl) }.Ttl.ShouldBe(Parse(ttl));

    [Theory]
    [InlineData("00:00:00.0999999")]
    [InlineData("1.00:00:00.0000001")]
    [InlineData("00:00:00")]
    [InlineData("-00:00:01")]
    [InlineData("-00:00:00.001")]
    public void Ttl_outside_its_limits_is_rejected_with_the_name_and_the_limits(string ttl)
    {
        var exception = Should.Throw<ArgumentOutOfRangeException>(() => new LeaseOptions { Ttl = Parse(ttl) });

        exception.ParamName.ShouldBe("Ttl");
        exception.ActualValue.ShouldBe(Parse(ttl));
        exception.Message.ShouldContain("Ttl must be between 100 ms and 24 h");
    }

    [Theory]
    [InlineData("00:00:00.1")]
    [InlineData("365.00:00:00")]
    public void MaxHold_of_at_least_100_milliseconds_is_accepted(string maxHold) =>
        new LeaseOptions { MaxHold = Parse(maxHold) }.MaxHold.ShouldBe(Parse(maxHold));

    [Theory]
    [InlineData("00:00:00.0999999")]
    [InlineData("00:00:00")]
    [InlineData("-00:00:00.001")]
    public void MaxHold_below_100_milliseconds_is_rejected_with_the_name_and_the_limit(string maxHold)
    {
        var exception = Should.Throw<ArgumentOutOfRangeException>(() => new LeaseOptions { MaxHold = Parse(maxHold) });

        exception.ParamName.ShouldBe("MaxHold");
        exception.Message.ShouldContain("MaxHold must be at least 100 ms");
    }

    [Fact]
    public void With_expression_validates_lease_options()
    {
        var options = new LeaseOptions { Ttl = TimeSpan.FromSeconds(5) };

        Should.Throw<ArgumentOutOfRangeException>(() => options with { Ttl = TimeSpan.Zero });
        (options with { MaxHold = TimeSpan.FromMinutes(1) }).ShouldBe(new LeaseOptions { Ttl = TimeSpan.FromSeconds(5), MaxHold = TimeSpan.FromMinutes(1) });
    }

    private static TimeSpan Parse(string span) => TimeSpan.Parse(span, System.Globalization.CultureInfo.InvariantCulture);
}
