using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Tests.Values;

/// <summary>Tests the duration parser, which the lock service also uses.</summary>
public sealed class TypedDurationTests
{
    [Theory]
    [InlineData("0", 0)]
    [InlineData("0s", 0)]
    [InlineData("250ms", 250)]
    [InlineData("1.5s", 1_500)]
    [InlineData(".5s", 500)]
    [InlineData("30s", 30_000)]
    [InlineData("30 s", 30_000)]
    [InlineData(" 30s\r", 30_000)]
    [InlineData("30S", 30_000)]
    [InlineData("30sec", 30_000)]
    [InlineData("5m", 300_000)]
    [InlineData("5min", 300_000)]
    [InlineData("5 Min", 300_000)]
    [InlineData("24h", 86_400_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("1h 30min 1.5s", 5_401_500)]
    [InlineData("99999999999h", 86_400_000_000)]
    [InlineData("9999999999999999999s", 86_400_000_000)]
    public void Numbers_with_units_are_parsed_as_a_duration(string text, double milliseconds)
    {
        TypedDuration.TryParse(text, out var duration).ShouldBeTrue();
        duration.TotalMilliseconds.ShouldBe(milliseconds);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("10")]
    [InlineData("s")]
    [InlineData("-1s")]
    [InlineData("+1s")]
    [InlineData("1,5s")]
    [InlineData("1e3s")]
    [InlineData("1..5s")]
    [InlineData("1sm")]
    [InlineData("1d")]
    [InlineData("30m1h")]
    [InlineData("1m1m")]
    [InlineData("5min5m")]
    [InlineData("1.5h30m")]
    [InlineData("1h30")]
    [InlineData("PT30S")]
    [InlineData("00:00:30")]
    [InlineData("1 000s")]
    public void Invalid_duration_is_rejected(string text) => TypedDuration.TryParse(text, out _).ShouldBeFalse();
}
