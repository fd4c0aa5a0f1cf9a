using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Two callers concurrently add 5 and −3 to 10. The result is 12 with every API that checks versions, but not with unconditional writes.</summary>
public abstract class AddValueContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private const string Key = "value";

    [Fact]
    public Task Concurrent_additions_with_conditional_transactions_lose_no_update() => VerifyConcurrentAdditionsAsync(async (store, amount) =>
    {
        TransactionResult result;
        do
        {
            var read = (await store.GetAsync<int>(Key))!;
            result = await store.Txn().If(Compare.Version(Key).Equal(read.Version)).Then(Op.Put(Key, read.Value + amount)).CommitAsync();
        }
        while (!result.Succeeded);
    });

    [Fact]
    public Task Concurrent_additions_with_RunAsync_lose_no_update() =>
        VerifyConcurrentAdditionsAsync((store, amount) => store.RunAsync(async tx => tx.Put(Key, await tx.GetAsync<int>(Key) + amount)));

    [Fact]
    public Task Concurrent_additions_with_versioned_puts_lose_no_update() => VerifyConcurrentAdditionsAsync(async (store, amount) =>
    {
        while (true)
        {
            var read = (await store.GetAsync<int>(Key))!;
            try
            {
                await store.PutAsync(Key, read.Value + amount, read.Version);
                return;
            }
            catch (VersionConflictException)
            {
                // Another caller changed the value first. Retry.
            }
        }
    });

    [Fact]
    public async Task Concurrent_additions_without_versions_lose_an_update()
    {
        await Store.PutAsync(Key, 10);
        var first = (await Store.GetAsync<int>(Key))!.Value;
        var other = (await OtherStore.GetAsync<int>(Key))!.Value;
        await Store.PutAsync(Key, first + 5);
        await OtherStore.PutAsync(Key, other - 3);

        // The second write overwrites the addition of 5.
        (await Store.GetAsync<int>(Key))!.Value.ShouldBe(7);
    }

    private async Task VerifyConcurrentAdditionsAsync(Func<IVersionedStore, int, Task> addAsync)
    {
        for (var round = 0; round < LongRun.Rounds; round++)
        {
            await Store.PutAsync(Key, 10);
            await Task.WhenAll(Task.Run(() => addAsync(Store, 5)), Task.Run(() => addAsync(OtherStore, -3))).WithTestTimeout();
            (await Store.GetAsync<int>(Key))!.Value.ShouldBe(12);
        }
    }
}
