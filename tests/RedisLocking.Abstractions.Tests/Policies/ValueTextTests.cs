using System.Globalization;
using System.Numerics;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Abstractions.Tests.Policies;

[Tier.Unit]
public sealed class ValueTextTests
{
    [Theory]
    [InlineData("1.5", "1.5", "1.50", "15e-1")]
    [InlineData("150", "150", "1.5e2", "150.00")]
    [InlineData("0", "0", "-0.00", "0e5")]
    [InlineData("-0.00001", "-0.00001", "-1e-5", "-0.000010")]
    public void Equal_values_of_all_decimal_types_have_the_same_text(string expected, params string[] spellings)
    {
        foreach (var spelling in spellings)
        {
            object[] values = [Parse<decimal>(spelling), Parse<Decimal32>(spelling), Parse<Decimal64>(spelling), Parse<Decimal128>(spelling)];
            values.Select(ValueText.Format).ShouldAllBe(text => text == expected);
        }
    }

    [Theory]
    [InlineData("1e-40", "1.00e-40", "2e-40")]
    [InlineData("1e6000", "10e5999", "2e6000")]
    [InlineData("1.000000000000000000000000000000001", "1000000000000000000000000000000001e-33", "1")]
    [InlineData("Infinity", "Infinity", "-Infinity")]
    [InlineData("NaN", "NaN", "0")]
    public void Values_outside_the_range_of_decimal_have_the_same_text_only_if_they_are_equal(string value, string equal, string different)
    {
        var text = ValueText.Format(Parse<Decimal128>(value));

        ValueText.Format(Parse<Decimal128>(equal)).ShouldBe(text);
        ValueText.Format(Parse<Decimal128>(different)).ShouldNotBe(text);
    }

    [Fact]
    public void Negative_zero_has_the_text_of_zero()
    {
        object[] values = [double.NegativeZero, float.NegativeZero, Half.NegativeZero, BFloat16.NegativeZero];

        values.Select(ValueText.Format).ShouldAllBe(text => text == "0");
    }

    [Fact]
    public void Union_has_the_text_of_its_case()
    {
        ValueText.Format(new Amount(1.50m)).ShouldBe("1.5");
        ValueText.Format(new Amount(true)).ShouldBe("true");
        ValueText.Format(default(Amount)).ShouldBeNull();
    }

    [Fact]
    public void Union_with_its_own_ToString_keeps_that_text_even_inside_another_union()
    {
        ValueText.Format(new Labeled(7)).ShouldBe("label-7");
        ValueText.Format(new Amount(new Labeled(7))).ShouldBe("label-7");
    }

    private static T Parse<T>(string text) where T : INumberBase<T> => T.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    private union Amount(decimal, bool, Labeled);

    private union Labeled(int, string)
    {
        public override string ToString() => $"label-{Value}";
    }
}
