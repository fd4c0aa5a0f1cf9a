using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stm;

public abstract partial class StmContract<TFixture>
{
    // In a cluster, the sequence with this name is in the same hash slot as the entries.
    private string SequenceName => Tested.LockName.Value;

    [Fact]
    public async Task Failed_transaction_body_leaves_no_gap_in_a_sequence()
    {
        await Should.ThrowAsync<InvalidDataException>(() => Store.RunAsync(async tx =>
        {
            await tx.NextAsync(SequenceName);
            throw new InvalidDataException();
        }));

        (await CreateNumberedEntriesAsync(Store)).ShouldBe([1, 2, 3]);
        (await CreateNumberedEntriesAsync(OtherStore)).ShouldBe([4, 5, 6]);
        (await Store.GetValueAsync<string>(GetKey(6))).ShouldBe("new");
        (await Store.Sequence(SequenceName).PeekAsync()).ShouldBe(7);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task Concurrent_transaction_bodies_receive_unique_numbers_at_every_isolation_level(StmIsolation isolation)
    {
        var options = new StmOptions { Isolation = isolation, MaxAttempts = 10_000 };

        var transactions = Enumerable.Range(0, 40)
            .Select(index => index % 2 == 0 ? Store : OtherStore)
            .Select(store => store.RunAsync(CreateEntryAsync, options));
        var allocated = await Task.WhenAll(transactions).WithTestTimeout();

        allocated.Order().ShouldBe(Enumerable.Range(1, 40).Select(number => (long)number));

        async Task<long> CreateEntryAsync(StmTransaction tx)
        {
            var number = (await tx.NextAsync(SequenceName)).First;
            tx.Put(GetKey(number), "new");
            return number;
        }
    }

    [Fact]
    public async Task Transaction_body_throws_when_the_sequence_is_exhausted()
    {
        await Store.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 4));
        await CreateNumberedEntriesAsync(Store);

        (await Should.ThrowAsync<SequenceExhaustedException>(() => CreateNumberedEntriesAsync(OtherStore))).Left.ShouldBe(1);
        (await Store.Sequence(SequenceName).NextAsync()).First.ShouldBe(4);
    }

    [Fact]
    public async Task Range_changed_by_another_store_applies_to_the_next_transaction_body()
    {
        await Store.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 4));
        await CreateNumberedEntriesAsync(Store);
        await Should.ThrowAsync<SequenceExhaustedException>(() => CreateNumberedEntriesAsync(Store));

        await OtherStore.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 1000));

        (await CreateNumberedEntriesAsync(Store)).ShouldBe([4, 5, 6]);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, true)]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.RepeatableReads, false)]
    [InlineData(StmIsolation.ReadCommitted, false)]
    public async Task Transaction_body_is_retried_if_the_sequence_range_changes(StmIsolation isolation, bool readsMore)
    {
        await Store.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 3, cycle: true));
        await Store.Sequence(SequenceName).SetAsync(2);
        var attempts = 0;

        var allocated = await Store.RunAsync(
            async tx =>
            {
                var numbers = (await tx.NextAsync(SequenceName, 3)).Numbers().ToArray();
                attempts++;
                if (attempts == 1)
                    await OtherStore.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 9999));
                if (readsMore)
                    await tx.GetAsync<string>(GetKey(0));
                return numbers;
            },
            isolation);

        allocated.ShouldBe([2, 3, 4]);
        attempts.ShouldBe(2);
        (await OtherStore.Sequence(SequenceName).PeekAsync()).ShouldBe(5);
    }

    // In this case, the store returns the new range in the reply that reports the other changes.
    [Fact]
    public async Task Transaction_body_is_retried_if_the_range_changes_with_an_entry_that_only_the_previous_attempt_read()
    {
        await Store.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 3, cycle: true));
        await Store.Sequence(SequenceName).SetAsync(2);
        var attempts = 0;

        // Attempt 1 conflicts on entry 0. Attempt 2 doesn't read entry 0, but both that entry and the range change before it reads entry 1.
        // Attempt 3 runs without interference.
        var allocated = await Store.RunAsync(async tx =>
        {
            attempts++;
            if (attempts == 1)
                await tx.GetAsync<string>(GetKey(0));
            var numbers = (await tx.NextAsync(SequenceName, 3)).Numbers().ToArray();
            if (attempts < 3)
                await OtherStore.PutAsync(GetKey(0), "changed");
            if (attempts == 2)
                await OtherStore.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(1, 9999));
            if (attempts > 1)
                await tx.GetAsync<string>(GetKey(1));
            return numbers;
        });

        allocated.ShouldBe([2, 3, 4]);
        attempts.ShouldBe(3);
    }

    [Fact]
    public async Task Transaction_body_uses_its_own_sequence_range_instead_of_the_previous_one()
    {
        (await AllocateAsync(SequenceOptions.Range(1, 4))).ShouldBe([1, 2, 3]);
        (await AllocateAsync(SequenceOptions.Range(1, 1000))).ShouldBe([4, 5, 6]);

        Task<long[]> AllocateAsync(SequenceOptions range) => Store.RunAsync(async tx => (await tx.NextAsync(SequenceName, 3, range)).Numbers().ToArray());
    }

    private string GetKey(long number) => $"{{{SequenceName}}}:{number}";

    private Task<long[]> CreateNumberedEntriesAsync(IVersionedStore store) => store.RunAsync(async tx =>
    {
        var pair = await tx.NextAsync(SequenceName, 2);
        var single = await tx.NextAsync(SequenceName);
        long[] numbers = [.. pair.Numbers(), single.First];
        foreach (var number in numbers)
            tx.Put(GetKey(number), "new");
        return numbers;
    });
}
