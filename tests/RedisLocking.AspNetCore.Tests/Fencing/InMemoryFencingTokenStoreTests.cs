using RedisLocking.AspNetCore.Fencing;

namespace RedisLocking.AspNetCore.Tests.Fencing;

[Tier.Unit]
public sealed class InMemoryFencingTokenStoreTests
{
    [Fact]
    public async Task Stale_fencing_token_is_rejected_after_its_resource_is_evicted()
    {
        var store = new InMemoryFencingTokenStore(capacity: 4);

        // The fifth resource exceeds the capacity, which evicts the resources with tokens up to 30.
        for (var token = 10; token <= 50; token += 10)
            (await TryAdvanceAsync(store, $"r{token}", token)).ShouldBeTrue();

        // For an evicted resource, a token must be higher than the highest evicted token.
        (await TryAdvanceAsync(store, "r10", 9)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "r10", 31)).ShouldBeTrue();

        // A resource that wasn't evicted still has its own highest token.
        (await TryAdvanceAsync(store, "r50", 49)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "r50", 50)).ShouldBeTrue();
    }

    [Fact]
    public async Task Highest_fencing_token_is_retained_after_concurrent_updates()
    {
        const int WorkerCount = 8;
        const int HighestToken = 8_000;
        var store = new InMemoryFencingTokenStore();

        // Together, the workers submit each token from 1 to HighestToken once.
        await Task.WhenAll(Enumerable.Range(0, WorkerCount).Select(worker => Task.Run(async () =>
        {
            for (var token = 1 + worker; token <= HighestToken; token += WorkerCount)
                await TryAdvanceAsync(store, "a", token);
        })));

        (await TryAdvanceAsync(store, "a", HighestToken - 1)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "a", HighestToken)).ShouldBeTrue();
    }

    private static async Task<bool> TryAdvanceAsync(InMemoryFencingTokenStore store, string resource, long token) =>
        await store.TryAdvanceAsync(resource, new FencingToken(token), CancellationToken.None);
}
