using RedisLocking.AspNetCore.Fencing;

namespace RedisLocking.AspNetCore.Tests.Fencing;

[Tier.Unit]
public sealed class InMemoryFencingTokenStoreTests
{
    [Fact]
    public async Task Stale_fencing_token_is_rejected_after_its_resource_is_evicted()
    {
        var store = new InMemoryFencingTokenStore(capacity: 4);
        for (var token = 10; token <= 50; token += 10)
            (await TryAdvanceAsync(store, $"r{token}", token)).ShouldBeTrue();

        (await TryAdvanceAsync(store, "r10", 9)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "r10", 31)).ShouldBeTrue();
        (await TryAdvanceAsync(store, "r50", 49)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "r50", 50)).ShouldBeTrue();
    }

    [Fact]
    public async Task Highest_fencing_token_is_retained_after_concurrent_updates()
    {
        var store = new InMemoryFencingTokenStore();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(worker => Task.Run(async () =>
        {
            for (var token = 1 + worker; token <= 8_000; token += 8)
                await TryAdvanceAsync(store, "a", token);
        })));

        (await TryAdvanceAsync(store, "a", 7_999)).ShouldBeFalse();
        (await TryAdvanceAsync(store, "a", 8_000)).ShouldBeTrue();
    }

    private static async Task<bool> TryAdvanceAsync(InMemoryFencingTokenStore store, string resource, long token) =>
        await store.TryAdvanceAsync(resource, new FencingToken(token), CancellationToken.None);
}
