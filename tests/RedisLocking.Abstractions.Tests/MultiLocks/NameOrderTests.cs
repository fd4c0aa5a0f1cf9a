using System.Text;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Abstractions.Tests.MultiLocks;

[Tier.Unit]
public sealed class NameOrderTests
{
    private static readonly string[] Alphabet = ["a", "b", "é", "\uD7FF", "\uE000", "\uFFFD", "\uFFFF", "🔒", "\U00010000", "\U0010FFFF", "\0"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Lock_names_are_ordered_by_their_UTF8_bytes(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 20_000; round++)
        {
            var left = CreateRandomName();
            var right = CreateRandomName();
            var byteOrder = Encoding.UTF8.GetBytes(left).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(right));

            Math.Sign(NameOrder.Compare(left, right)).ShouldBe(Math.Sign(byteOrder), $"'{left}' and '{right}'");
        }

        string CreateRandomName() => string.Concat(random.GetItems(Alphabet, random.Next(4)));
    }
}
