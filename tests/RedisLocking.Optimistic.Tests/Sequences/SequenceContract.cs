using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Sequences;

/// <summary>Tests sequences, which issue each number once.</summary>
public abstract class SequenceContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Sequence_starts_at_1_and_is_consecutive_across_stores()
    {
        var sequence = Store.Sequence("invoice");
        var other = OtherStore.Sequence("invoice");

        (await sequence.PeekAsync()).ShouldBe(1);
        (await sequence.NextAsync()).First.ShouldBe(1);
        (await other.NextAsync(3)).Numbers().ShouldBe([2, 3, 4]);
        (await sequence.NextAsync()).Last.ShouldBe(5);
        (await other.PeekAsync()).ShouldBe(6);

        // A sequence doesn't create an entry with its name.
        (await Store.GetAsync<int>("invoice")).ShouldBeNull();
    }

    [Fact]
    public async Task Sequence_can_be_set_and_adjusted_in_both_directions()
    {
        var sequence = Store.Sequence("invoice");
        await sequence.SetAsync(100);
        (await sequence.NextAsync(10)).First.ShouldBe(100);
        (await sequence.AddAsync(-4)).ShouldBe(106);
        (await sequence.AddAsync(4)).ShouldBe(110);
        (await sequence.NextAsync()).First.ShouldBe(110);
    }

    [Fact]
    public async Task Exhausted_sequence_reports_the_remaining_count()
    {
        var sequence = Store.Sequence("seat", SequenceOptions.Range(10, 14));
        await sequence.NextAsync(3);

        var exhausted = await Should.ThrowAsync<SequenceExhaustedException>(async () => await sequence.NextAsync(3));
        exhausted.Left.ShouldBe(2);
        (await sequence.NextAsync(2)).Numbers().ShouldBe([13, 14]);
        (await Should.ThrowAsync<SequenceExhaustedException>(async () => await sequence.NextAsync())).Message.ShouldContain("has 0 numbers left");
        (await sequence.PeekAsync()).ShouldBe(15);
        (await sequence.AddAsync(-1)).ShouldBe(14);
        (await sequence.NextAsync()).First.ShouldBe(14);
    }

    [Fact]
    public async Task Cycling_sequence_wraps_around()
    {
        var sequence = Store.Sequence("slot", SequenceOptions.Range(1, 5, cycle: true));
        await sequence.NextAsync(3);

        var wrapped = await sequence.NextAsync(4);
        wrapped.Numbers().ShouldBe([4, 5, 1, 2]);
        wrapped.Last.ShouldBe(2);
        (await sequence.NextAsync(5)).Numbers().ShouldBe([3, 4, 5, 1, 2]);
        (await sequence.AddAsync(3)).ShouldBe(1);
    }

    [Fact]
    public async Task Out_of_range_sequence_operations_are_rejected_and_change_nothing()
    {
        var sequence = Store.Sequence("seat", SequenceOptions.Range(10, 14));
        await sequence.NextAsync(2);

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.AddAsync(-3))).Message.ShouldContain("below its minimum (10 to 14)");
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.AddAsync(4))).Message.ShouldContain("above its maximum");
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.AddAsync(long.MinValue));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.SetAsync(9));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.SetAsync(15));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.NextAsync(0));
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.Sequence("slot", SequenceOptions.Range(1, 5, cycle: true)).NextAsync(6)))
            .Message.ShouldContain("return some of them twice");
        Should.Throw<ArgumentOutOfRangeException>(() => SequenceOptions.Range(-1, 5));
        Should.Throw<ArgumentOutOfRangeException>(() => SequenceOptions.Range(5, 4));
        Should.Throw<ArgumentException>(() => Store.Sequence(""));
        (await sequence.PeekAsync()).ShouldBe(12);
    }

    [Fact]
    public async Task Concurrent_callers_receive_unique_sequence_numbers()
    {
        var blocks = Store.Sequence("invoice").InBlocksOf(50);
        var otherBlocks = OtherStore.Sequence("invoice").InBlocksOf(7);
        ISequence[] sequences = [Store.Sequence("invoice"), blocks, otherBlocks, blocks, otherBlocks];

        var batches = await Task.WhenAll(sequences.Select(sequence => Task.Run(() => AllocateAsync(sequence)))).WithTestTimeout();
        var allocated = batches.SelectMany(batch => batch).ToList();

        allocated.Count.ShouldBe(allocated.Distinct().Count());
        // Only the unused numbers of the last two blocks can be missing.
        allocated.Max().ShouldBeLessThan(allocated.Count + 50 + 7 + 1);

        static async Task<List<long>> AllocateAsync(ISequence sequence)
        {
            var numbers = new List<long>();
            for (var round = 0; round < 200; round++)
                numbers.AddRange((await sequence.NextAsync(1 + (round % 3))).Numbers());
            return numbers;
        }
    }

    [Fact]
    public async Task Block_issues_numbers_locally_until_the_range_is_exhausted()
    {
        var blocks = Store.Sequence("seat", SequenceOptions.Range(1, 25)).InBlocksOf(10);
        (await blocks.NextAsync()).First.ShouldBe(1);
        (await OtherStore.Sequence("seat", SequenceOptions.Range(1, 25)).PeekAsync()).ShouldBe(11);
        (await blocks.PeekAsync()).ShouldBe(2);

        var allocated = new List<long>();
        for (var number = 2; number <= 25; number++)
            allocated.Add((await blocks.NextAsync()).First);
        allocated.ShouldBe(Enumerable.Range(2, 24).Select(number => (long)number));
        await Should.ThrowAsync<SequenceExhaustedException>(async () => await blocks.NextAsync());
    }

    [Fact]
    public async Task Block_is_discarded_when_its_sequence_is_set_or_adjusted()
    {
        var blocks = Store.Sequence("invoice").InBlocksOf(10);
        await blocks.NextAsync();
        await blocks.SetAsync(100);
        (await blocks.NextAsync()).First.ShouldBe(100);
        await blocks.AddAsync(90);
        (await blocks.NextAsync()).First.ShouldBe(200);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000_001)]
    public void Out_of_range_block_size_is_rejected(int size) => Should.Throw<ArgumentOutOfRangeException>(() => Store.Sequence("invoice").InBlocksOf(size));

    [Fact]
    public async Task Unused_numbers_can_be_returned_unless_a_later_number_was_issued()
    {
        var sequence = Store.Sequence("invoice");
        var other = OtherStore.Sequence("invoice");
        var unused = await sequence.NextAsync(2);
        (await sequence.TryReturnAsync(unused)).ShouldBeTrue();
        (await sequence.TryReturnAsync(unused)).ShouldBeFalse();
        (await other.NextAsync()).First.ShouldBe(1);

        // After another caller has received a later number, the earlier number can't be returned.
        var gap = await sequence.NextAsync();
        await other.NextAsync();
        (await sequence.TryReturnAsync(gap)).ShouldBeFalse();
        (await other.NextAsync()).First.ShouldBe(4);
        await Should.ThrowAsync<ArgumentException>(async () => await sequence.TryReturnAsync(default));
    }

    [Fact]
    public async Task Last_numbers_of_a_range_can_be_returned()
    {
        var sequence = Store.Sequence("seat", SequenceOptions.Range(1, 5));
        await sequence.NextAsync(3);
        var lastNumbers = await sequence.NextAsync(2);
        (await sequence.TryReturnAsync(lastNumbers)).ShouldBeTrue();
        (await sequence.NextAsync()).First.ShouldBe(4);
    }

    [Theory]
    [InlineData(-3, 4)]
    [InlineData(0, 1)]
    public async Task Numbers_outside_the_range_cannot_be_returned(long first, int count)
    {
        var sequence = Store.Sequence("invoice");

        (await sequence.TryReturnAsync(new SequenceRange(first, count, SequenceOptions.Unbounded))).ShouldBeFalse();

        (await sequence.NextAsync()).First.ShouldBe(1);
    }

    // The next number of a cycling sequence doesn't indicate how many cycles have passed.
    [Fact]
    public async Task Numbers_of_a_cycling_sequence_cannot_be_returned()
    {
        var range = SequenceOptions.Range(1, 3, cycle: true);
        var sequence = Store.Sequence("slot", range);
        var other = OtherStore.Sequence("slot", range);
        var first = await sequence.NextAsync();
        (await other.NextAsync(3)).Numbers().ShouldBe([2, 3, 1]);

        (await sequence.TryReturnAsync(first)).ShouldBeFalse();
        (await other.NextAsync()).First.ShouldBe(2);

        // The same applies to a block, even when it has wrapped around to the same number.
        var blocks = Store.Sequence("block", SequenceOptions.Range(1, 2, cycle: true)).InBlocksOf(2);
        first = await blocks.NextAsync();
        await blocks.NextAsync();
        (await blocks.NextAsync()).ShouldBe(first);
        (await blocks.TryReturnAsync(first)).ShouldBeFalse();
    }

    [Fact]
    public async Task Numbers_can_be_returned_to_their_block()
    {
        var blocks = Store.Sequence("invoice").InBlocksOf(10);
        var first = await blocks.NextAsync();
        var second = await blocks.NextAsync(2);

        (await blocks.TryReturnAsync(first)).ShouldBeFalse();
        (await blocks.TryReturnAsync(second)).ShouldBeTrue();
        (await blocks.NextAsync()).First.ShouldBe(2);

        // Setting the sequence discards the block, so its numbers can no longer be returned.
        var last = await blocks.NextAsync(8);
        await blocks.SetAsync(100);
        (await blocks.TryReturnAsync(last)).ShouldBeFalse();
        (await blocks.NextAsync()).First.ShouldBe(100);
    }

    [Fact]
    public async Task SetAsync_uses_the_stored_range_when_the_caller_specifies_none()
    {
        var sequence = Store.Sequence("digit");
        await sequence.SetRangeAsync(SequenceOptions.Range(0, 9));
        await sequence.NextAsync(5);

        await sequence.SetAsync(0);

        (await sequence.NextAsync()).First.ShouldBe(0);
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await sequence.SetAsync(-1));
    }

    [Fact]
    public async Task Sequence_uses_its_stored_range_and_rejects_a_caller_that_specifies_another()
    {
        var storedRange = SequenceOptions.Range(1, 3);
        var other = OtherStore.Sequence("slot");
        await Store.Sequence("slot").SetRangeAsync(storedRange);

        (await other.NextAsync(3)).Numbers().ShouldBe([1, 2, 3]);
        (await Should.ThrowAsync<SequenceExhaustedException>(async () => await other.NextAsync())).Message.ShouldContain("(1 to 3)");
        (await Store.Sequence("slot", storedRange).PeekAsync()).ShouldBe(4);
        var mismatched = Store.Sequence("slot", SequenceOptions.Range(1, 5));
        (await Should.ThrowAsync<SequenceRangeException>(async () => await mismatched.NextAsync())).Message.ShouldContain("has the range 1 to 3 in the store");
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await other.SetAsync(4))).Message.ShouldContain("1 to 3");

        // Any caller can replace the stored range, which then applies to the callers that specify none.
        await mismatched.SetRangeAsync(SequenceOptions.Range(1, 3, cycle: true));
        (await other.NextAsync()).First.ShouldBe(1);
        (await other.NextAsync(3)).Numbers().ShouldBe([2, 3, 1]);
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await other.NextAsync(4))).Message.ShouldContain("return some of them twice");
        (await other.InBlocksOf(100).NextAsync()).First.ShouldBe(2);
    }
}
