namespace RedisLocking.Optimistic.Tests.Transactions;

/// <summary>Tests comparisons with types that convert implicitly to <see cref="double"/>.</summary>
public abstract partial class TransactionContract<TFixture>
{
    [Theory]
    [InlineData(0.1f)]
    [InlineData(-0.7f)]
    [InlineData(1.1e-10f)]
    [InlineData(1.2345678e12f)]
    [InlineData(float.Epsilon)]
    public async Task Stored_float_compares_like_the_float_itself(float stored)
    {
        await Store.PutAsync("rate", stored);

        foreach (var operand in (float[])[MathF.BitDecrement(stored), stored, MathF.BitIncrement(stored)])
        {
            (await EvaluateAsync(Compare.Value("rate").Equal(operand))).ShouldBe(stored == operand);
            (await EvaluateAsync(Compare.Value("rate").NotEqual(operand))).ShouldBe(stored != operand);
            (await EvaluateAsync(Compare.Value("rate").Greater(operand))).ShouldBe(stored > operand);
            (await EvaluateAsync(Compare.Value("rate").Less(operand))).ShouldBe(stored < operand);
        }
    }

    [Fact]
    public async Task Stored_char_compares_like_the_char_itself()
    {
        await Store.PutAsync("grade", 'b');

        foreach (var operand in "abcé")
        {
            (await EvaluateAsync(Compare.Value("grade").Equal(operand))).ShouldBe(operand == 'b');
            (await EvaluateAsync(Compare.Value("grade").NotEqual(operand))).ShouldBe(operand != 'b');
            (await EvaluateAsync(Compare.Value("grade").Greater(operand))).ShouldBe(operand < 'b');
            (await EvaluateAsync(Compare.Value("grade").Less(operand))).ShouldBe(operand > 'b');
        }
    }

    [Fact]
    public async Task Integer_operands_are_not_rounded_to_float_precision()
    {
        // The smallest positive integer that a float can't represent.
        const int number = 16_777_217;
        await Store.PutAsync("count", number);
        var count = Compare.Value("count");

        Comparison[] comparisons =
        [
            count.Equal(number), count.Equal((uint)number), count.Equal((long)number), count.Equal((ulong)number),
            count.Equal((nint)number), count.Equal((nuint)number), count.NotEqual((short)1), count.NotEqual((byte)1),
        ];

        foreach (var comparison in comparisons)
            (await EvaluateAsync(comparison)).ShouldBeTrue(comparison.ToString());
        (await EvaluateAsync(count.Greater(number))).ShouldBeFalse();
        (await EvaluateAsync(count.Greater((ulong)number))).ShouldBeFalse();
    }
}
