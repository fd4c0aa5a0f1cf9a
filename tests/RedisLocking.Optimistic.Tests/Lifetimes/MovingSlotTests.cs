using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests entries with a lifetime while their hash slot migrates to another cluster node.</summary>
[Tier.System]
public sealed class MovingSlotTests
{
    [Fact]
    public async Task Calls_continue_during_a_slot_migration_and_expired_entries_are_removed_afterward()
    {
        var cluster = await SharedCluster.GetAsync();
        await using var store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = cluster.ConnectionString,
            KeyPrefix = "moved",
            Partition = "lifetimes",
            OperationDeadline = TimeSpan.FromSeconds(60),
        });
        var kept = await store.PutAsync("kept", 1, Lifetime.Of(TimeSpan.FromHours(1)));
        await store.PutAsync("expired", 1, Lifetime.Of(TimeSpan.FromMilliseconds(20)));

        // Let the entry expire without a call that would remove it.
        await Task.Delay(60);

        var slot = await cluster.GetSlotAsync("lifetimes");
        var from = await cluster.GetPrimaryAsync(slot);
        var to = await cluster.GetPrimaryAsync((slot + (RedisCluster.Slots / 2)) % RedisCluster.Slots);
        to.ShouldNotBe(from);
        var migration = await cluster.BeginMigrationAsync(slot, to);

        (await store.GetAsync<int>("kept")).ShouldBe(kept);
        var readOfExpired = store.GetAsync<int>("expired").AsTask();
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await readOfExpired.WithTestTimeout()).ShouldBeNull();
        (await store.GetAsync<int>("kept")).ShouldBe(kept);
        (await store.PutAsync("expired", 2, Expected.Absent)).ModifyRevision.ShouldBeGreaterThan(kept.ModifyRevision);
    }
}
