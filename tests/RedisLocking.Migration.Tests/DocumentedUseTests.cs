using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Runs code that was written for the old libraries on the adapters, with Redis. Only the creation of the provider differs.</summary>
[Tier.Redis]
public sealed class DocumentedUseTests(RedisServerFixture redis) : IAsyncDisposable
{
    private readonly RedisLockProvider _locks = new(
        new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) });

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public async Task Documented_DistributedLock_calls_work_on_the_adapter()
    {
        var provider = new DistributedSynchronizationProvider(_locks);
        var application = new Shop.DocumentedUses(provider, provider, provider);

        await application.LockAsync();
        application.Lock();
        application.WatchHandle();
        application.CheckOut();
        application.Throttle();
        await application.TransferAsync();
        (await application.GetOrCreateAsync("a", key => key + "1")).ShouldBe("a1");

        // The second call finds the cached value under the read lock.
        (await application.GetOrCreateAsync("a", key => key + "2")).ShouldBe("a1");

        application.CompletedSteps.ShouldBe(
            ["async", "try async", "with a timeout", "sync", "try sync", "one call", "watched", "paid", "emptied", "throttled", "transferred"]);
        foreach (var name in new[] { "account", "cache", "cart", "cart/upgradeable", "database", "from", "to" })
            (await _locks.Administration.FindAsync(name)).ShouldBeNull();
    }

    [Fact]
    public async Task Documented_RedLock_net_calls_work_on_the_adapter()
    {
        var redlockFactory = new DistributedLockFactory(_locks);
        var application = new Store.DocumentedUses(redlockFactory);

        await application.LockAsync("order", CancellationToken.None);
        application.Lock("order");
        redlockFactory.Dispose();

        application.CompletedSteps.ShouldBe(["without a wait", "after a wait", "cancelable", "sync", "sync, after a wait"]);
    }
}
