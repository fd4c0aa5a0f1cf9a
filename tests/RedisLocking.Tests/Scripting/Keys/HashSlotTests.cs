using System.Text;
using RedisLocking.Scripting;

namespace RedisLocking.Tests.Scripting;

[Tier.Unit]
public sealed class HashSlotTests
{
    // The first value is the CRC check value from the Redis Cluster specification. The others are results of CLUSTER KEYSLOT.
    [Theory]
    [InlineData("123456789", 0x31C3)]
    [InlineData("foo", 12182)]
    [InlineData("bar", 5061)]
    [InlineData("hello", 866)]
    public void Known_tags_hash_to_the_specified_slots(string tag, int slot) => HashSlot.FromTag(Encoding.UTF8.GetBytes(tag)).ShouldBe(slot);

    [Fact]
    public void Every_slot_has_a_unique_tag_that_hashes_to_it()
    {
        var tags = Enumerable.Range(0, HashSlot.Count).Select(HashSlot.GetTag).ToArray();

        tags.Select(tag => HashSlot.FromTag(Encoding.UTF8.GetBytes(tag))).ShouldBe(Enumerable.Range(0, HashSlot.Count));
        tags.Distinct().Count().ShouldBe(HashSlot.Count);
    }

    // The tags are part of the key layout. Changing one would create a second token counter in a running Cluster.
    [Theory]
    [InlineData(0)]
    [InlineData(12182)]
    [InlineData(16383)]
    public void Tag_of_a_slot_is_the_smallest_number_that_hashes_to_it(int slot)
    {
        var smallest = Enumerable.Range(0, int.MaxValue).First(number => HashSlot.FromTag(Encoding.UTF8.GetBytes($"{number}")) == slot);

        HashSlot.GetTag(slot).ShouldBe($"{smallest}");
    }
}
