using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>A transaction body can start with entries that this process has cached. Its result is used only if those entries are still current.</summary>
public abstract partial class StmContract<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Transaction_body_uses_the_latest_value_when_its_cached_entry_is_stale()
    {
        await IncrementAsync("a");
        await OtherStore.PutAsync("a", 10);

        (await IncrementAsync("a")).ShouldBe(11);
        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(11);
    }

    [Fact]
    public async Task Read_only_body_returns_the_latest_value_when_its_cached_entry_is_stale()
    {
        await IncrementAsync("a");
        await OtherStore.PutAsync("a", 10);

        (await Store.RunAsync(async tx => await tx.GetAsync<int>("a"))).ShouldBe(10);
    }

    [Fact]
    public async Task Exception_caused_by_a_stale_cached_entry_is_not_propagated()
    {
        await IncrementAsync("a");
        await OtherStore.PutAsync("a", 10);

        await Store.RunAsync(async tx => (await tx.GetAsync<int>("a")).ShouldBe(10));
    }

    [Fact]
    public async Task Exception_caused_by_a_current_cached_entry_is_propagated()
    {
        await IncrementAsync("a");

        await Should.ThrowAsync<FormatException>(Store.RunAsync(async tx => throw new FormatException($"{await tx.GetAsync<int>("a")}")));
    }

    [Fact]
    public async Task Stale_cached_entry_does_not_consume_an_attempt()
    {
        await IncrementAsync("a");
        await OtherStore.PutAsync("a", 10);

        await Store.RunAsync(async tx => tx.Put("a", await tx.GetAsync<int>("a") + 1), new StmOptions { MaxAttempts = 1 });

        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(11);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    public async Task Cached_entries_from_different_revisions_are_not_seen_together(StmIsolation isolation)
    {
        await Store.ChangeAllAsync([EntryChange.Put("a", 1), EntryChange.Put("b", 1)]);
        await CacheEntryAsync("a");
        await OtherStore.ChangeAllAsync([EntryChange.Put("a", 2), EntryChange.Put("b", 2)]);
        await CacheEntryAsync("b");

        await Store.RunAsync(
            async tx =>
            {
                (await tx.GetAsync<int>("a")).ShouldBe(await tx.GetAsync<int>("b"));
                tx.Put("mark", 0);
            },
            isolation);

        // Reads the entry in a transaction that commits a write, which caches the entry.
        Task CacheEntryAsync(string key) => Store.RunAsync(async tx => tx.Put("mark", await tx.GetAsync<int>(key)));
    }

    [Fact]
    public async Task Transaction_body_that_conflicts_with_itself_fails_after_MaxAttempts()
    {
        var conflict = await Should.ThrowAsync<StmConflictException>(Store.RunAsync(
            async tx =>
            {
                await tx.GetAsync<int>("a");
                await IncrementAsync("a");
                tx.Put("b", 1);
            },
            new StmOptions { MaxAttempts = 5, MaxPause = TimeSpan.Zero }));

        conflict.Attempts.ShouldBe(5);
        conflict.HottestKey.ShouldBe("a");
    }

    [Fact]
    public async Task Cached_entry_that_was_deleted_is_treated_as_missing()
    {
        await IncrementAsync("a");
        await OtherStore.DeleteAsync("a");

        (await IncrementAsync("a")).ShouldBe(1);
    }

    [Fact]
    public async Task Concurrent_increments_of_one_entry_through_one_store_lose_no_update()
    {
        const int workers = 50;
        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => Task.Run(() => IncrementAsync("a")))).WithTestTimeout();

        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(workers);
    }

    private Task<int> IncrementAsync(string key) => Store.RunAsync(async tx =>
    {
        var sum = await tx.GetAsync<int>(key) + 1;
        tx.Put(key, sum);
        return sum;
    });
}
