using System.Globalization;

namespace RedisLocking.Abstractions.Tests.Fencing;

[Tier.Unit]
public sealed class FencingTokenTests
{
    private static readonly FencingToken Earlier = new(1_700_000_000_000_000);
    private static readonly FencingToken Later = new(1_700_000_000_000_001);

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(long.MinValue)]
    public void Fencing_token_below_1_is_rejected(long value) =>
        Should.Throw<ArgumentOutOfRangeException>(() => new FencingToken(value)).ParamName.ShouldBe("value");

    [Theory]
    [InlineData(1)]
    [InlineData(long.MaxValue)]
    public void Fencing_token_returns_its_value(long value) => new FencingToken(value).Value.ShouldBe(value);

    [Fact]
    public void Default_fencing_token_is_less_than_every_valid_token()
    {
        default(FencingToken).Value.ShouldBe(0);
        (default(FencingToken) < new FencingToken(1)).ShouldBeTrue();
    }

    [Fact]
    public void Operators_compare_fencing_tokens_by_value()
    {
        var sameAsEarlier = new FencingToken(Earlier.Value);

        (Earlier < Later).ShouldBeTrue();
        (Later > Earlier).ShouldBeTrue();
        (Earlier <= sameAsEarlier).ShouldBeTrue();
        (Earlier >= sameAsEarlier).ShouldBeTrue();
        (Later < Earlier).ShouldBeFalse();
        (Earlier > Later).ShouldBeFalse();
        (Later <= Earlier).ShouldBeFalse();
        (Earlier >= Later).ShouldBeFalse();
        (Earlier == sameAsEarlier).ShouldBeTrue();
        (Earlier != Later).ShouldBeTrue();
    }

    [Fact]
    public void CompareTo_orders_fencing_tokens_by_value()
    {
        Earlier.CompareTo(Later).ShouldBeNegative();
        Later.CompareTo(Earlier).ShouldBePositive();
        Earlier.CompareTo(Earlier).ShouldBe(0);
        new[] { Later, default, Earlier }.Order().ShouldBe([default, Earlier, Later]);
    }

    [Fact]
    public void Nongeneric_CompareTo_orders_fencing_tokens_and_rejects_other_types()
    {
        IComparable token = Earlier;

        token.CompareTo(null).ShouldBePositive();
        token.CompareTo(Later).ShouldBeNegative();
        Should.Throw<ArgumentException>(() => token.CompareTo(Earlier.Value));
    }

    [Theory]
    [InlineData("1", 1)]
    [InlineData("0042", 42)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void Fencing_token_is_parsed_from_digits(string text, long value)
    {
        FencingToken.Parse(text).Value.ShouldBe(value);
        FencingToken.Parse(text.AsSpan(), CultureInfo.InvariantCulture).Value.ShouldBe(value);
        FencingToken.TryParse(text, null, out var token).ShouldBeTrue();
        token.Value.ShouldBe(value);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("+1")]
    [InlineData(" 1")]
    [InlineData("1 ")]
    [InlineData("1.0")]
    [InlineData("1e3")]
    [InlineData("1,000")]
    [InlineData("0x10")]
    [InlineData("٣")]
    [InlineData("9223372036854775808")]
    [InlineData("token")]
    public void Parsing_an_invalid_fencing_token_fails(string text)
    {
        Should.Throw<FormatException>(() => FencingToken.Parse(text)).Message.ShouldContain("positive integer");
        FencingToken.TryParse(text, null, out var token).ShouldBeFalse();
        token.ShouldBe(default);
    }

    [Fact]
    public void Parsing_a_null_fencing_token_fails()
    {
        Should.Throw<ArgumentNullException>(() => FencingToken.Parse(null!));
        FencingToken.TryParse(null, null, out _).ShouldBeFalse();
    }

    [Fact]
    public void Fencing_token_is_formatted_as_digits_and_round_trips()
    {
        Earlier.ToString().ShouldBe("1700000000000000");
        $"{Earlier}".ShouldBe("1700000000000000");
        $"{new FencingToken(255):X4}".ShouldBe("00FF");
        FencingToken.Parse(Earlier.ToString()).ShouldBe(Earlier);
    }

    [Fact]
    public void TryFormat_returns_false_if_the_span_is_too_small_for_the_token()
    {
        var span = new char[16];

        Earlier.TryFormat(span, out var written, default, null).ShouldBeTrue();
        new string(span, 0, written).ShouldBe("1700000000000000");
        Earlier.TryFormat(span.AsSpan(0, 15), out _, default, null).ShouldBeFalse();
    }
}
