using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests the numbering patterns of a document store: allocating, setting and returning numbers, and using them as keys.</summary>
public sealed class NumberingTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Sequence_range_set_by_one_instance_applies_to_all()
    {
        await StoreA.Sequence("slot").SetRangeAsync(SequenceOptions.Range(1, 3, cycle: true));

        (await StoreB.Sequence("slot").NextAsync(3)).Numbers().ShouldBe([1, 2, 3]);
        (await StoreB.Sequence("slot").NextAsync()).First.ShouldBe(1);
    }

    [Fact]
    public async Task Unused_numbers_can_be_returned_only_if_no_later_number_was_allocated()
    {
        var unused = await StoreA.Sequence("invoice").NextAsync(4);
        (await StoreA.Sequence("invoice").TryReturnAsync(unused)).ShouldBeTrue();

        unused = await StoreA.Sequence("invoice").NextAsync(4);
        var other = await StoreB.Sequence("invoice").NextAsync();
        (await StoreA.Sequence("invoice").TryReturnAsync(unused)).ShouldBeFalse();
        other.First.ShouldBe(5);
    }

    [Fact]
    public async Task Generated_keys_have_no_gap_after_a_failed_transaction()
    {
        async Task<string> AddAsync(IVersionedStore store, string customer) => await store.RunAsync(async tx =>
        {
            var number = await tx.NextAsync("order");
            var key = $"order:{number.First}";
            if (customer.Length == 0)
                throw new InvalidDataException("An order needs a customer.");

            tx.Put(key, customer);
            return key;
        });

        (await AddAsync(StoreA, "ann")).ShouldBe("order:1");
        await Should.ThrowAsync<InvalidDataException>(() => AddAsync(StoreB, ""));
        (await AddAsync(StoreB, "bob")).ShouldBe("order:2");
    }
}
