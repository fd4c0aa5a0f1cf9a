using RedisLocking.Server.Overview;

namespace RedisLocking.Server.Tests.Overview;

/// <summary>Tests the natural sort order of lock names.</summary>
[Tier.Unit]
public sealed class NameOrderTests
{
    [Fact]
    public void Names_are_sorted_numerically_with_case_as_the_tiebreaker()
    {
        string[] sorted =
        [
            "", "7", "07:a", "a", "order", "order:", "Order:9", "order:9", "order:9:2", "order:010", "order:10",
            "order:99999999999999999999", "order:100000000000000000000", "ä",
        ];

        sorted.Order(Comparer<string>.Create(NameOrder.Compare)).ShouldBe(sorted);
        sorted.Reverse().Order(Comparer<string>.Create(NameOrder.Compare)).ShouldBe(sorted);
    }
}
