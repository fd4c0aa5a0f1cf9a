using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests the numbering patterns of a document store: allocating, setting and returning numbers, and using them as keys.</summary>
public sealed class NumberingTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Rangeids_is_set_once_and_applies_to_every_server()
    {
        await StoreA.Sequence("slot").SetRangeAsync(SequenceOptions.Range(1, 3, cycle: true));

        (await StoreB.Sequence("slot").NextAsync(3)).Numbers().ShouldBe([1, 2, 3]);
        (await StoreB.Sequence("slot").NextAsync()).First.ShouldBe(1);
    }

    [Fact]
    public async Task Numbers_that_were_not_used_come_back_only_if_no_later_one_was_taken()
    {
        var unused = await StoreA.Sequence("invoice").NextAsync(4);
        (await StoreA.Sequence("invoice").TryReturnAsync(unused)).ShouldBeTrue();

        unused = await StoreA.Sequence("invoice").NextAsync(4);
        var other = await StoreB.Sequence("invoice").NextAsync();
        (await StoreA.Sequence("invoice").TryReturnAsync(unused)).ShouldBeFalse();
        other.First.ShouldBe(5);
    }

    [Fact]
    public async Task An_entry_without_a_key_gets_the_next_number_and_a_refused_feed_leaves_no_gap()
    {
        async Task<string> AddAsync(IVersionedStore store, string customer) => await store.RunAsync(async tx =>
        {
            var key = $"order:{(await tx.NextAsync("order")).First}";
            tx.Put(key, customer.Length > 0 ? customer : throw new InvalidDataException("An order needs a customer."));
            return key;
        });

        (await AddAsync(StoreA, "ann")).ShouldBe("order:1");
        await Should.ThrowAsync<InvalidDataException>(() => AddAsync(StoreB, ""));
        (await AddAsync(StoreB, "bob")).ShouldBe("order:2");
    }
}
