using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests watches and listings during a failover.</summary>
[Tier.System]
public sealed class WatchFailoverTests
{
    [Fact]
    public async Task Watch_continues_on_the_new_primary_and_receives_each_surviving_change_once()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var watcher = CreateStore(redis);
        await using var writer = CreateStore(redis);
        await writer.History.EnableAsync(new HistoryLimits());
        var startRevision = (await writer.PutAsync("a", 0)).ModifyRevision;

        // Build the index before the failover.
        (await writer.CountAsync(KeyRange.All)).ShouldBe(1);
        await using var watch = watcher.WatchAsync<int>(KeyRange.Key("a"), startRevision).GetAsyncEnumerator();
        await WriteAndWatchAsync(1, 20);

        // Wait until both replicas have these changes, so that they survive.
        await redis.Primary.CliAsync("WAIT", "2", "30000");
        var waiting = watch.MoveNextAsync().AsTask();

        await redis.FailoverAsync(unreplicated: async () => await writer.PutAsync("forgotten", 0));
        await writer.PutAsync("a", 21);

        (await waiting.WithTestTimeout()).ShouldBeTrue();
        watch.Current.Entry!.Value.ShouldBe(21);
        await WriteAndWatchAsync(22, 40);
        (await writer.ListAsync<int>(KeyRange.All)).Entries.Select(entry => entry.Key).ShouldBe(["a"]);

        async Task WriteAndWatchAsync(int first, int last)
        {
            for (var number = first; number <= last; number++)
                await writer.PutAsync("a", number);
            for (var number = first; number <= last; number++)
                (await watch.NextAsync()).Entry!.Value.ShouldBe(number);
        }
    }

    private static RedisVersionedStore CreateStore(RedisWithSentinels redis) =>
        new(new RedisStoreOptions { ConnectionString = redis.SentinelConnectionString, OperationDeadline = TimeSpan.FromSeconds(50) });
}
