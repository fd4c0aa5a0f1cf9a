using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Verifies that a transaction is limited to one hash slot.</summary>
[Tier.System]
public sealed class ClusterSlotTests : IAsyncLifetime
{
    private RedisVersionedStore _store = null!;
    private RedisCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await SharedCluster.StartedAsync();
        _store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Two_slots_in_one_transaction_are_refused_with_the_two_keys()
    {
        var refused = await Should.ThrowAsync<ArgumentException>(
            async () => await _store.ChangeAllAsync([EntryChange.Put("account:1", 1), EntryChange.Put("account:2", 1)]));

        refused.Message.ShouldContain("'account:1' and 'account:2' are in different hash slots");
        (await _store.GetAsync<int>("account:1")).ShouldBeNull();
        await Should.ThrowAsync<ArgumentException>(_store.RunAsync(async tx =>
        {
            await tx.GetAsync<int>("account:1");
            await tx.GetAsync<int>("account:2");
        }));
    }

    [Fact]
    public async Task Body_that_has_read_many_keys_cannot_read_from_another_slot()
    {
        var exception = await Should.ThrowAsync<ArgumentException>(_store.RunAsync(async tx =>
        {
            await tx.GetManyAsync<int>(Enumerable.Range(0, 20).Select(index => $"{{many:1}}:{index}"));
            await tx.GetAsync<int>("{many:2}:0");
        }));

        exception.Message.ShouldContain("different hash slots");
    }

    [Fact]
    public async Task A_tag_brings_entries_their_group_and_a_lock_into_one_slot()
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots-locks",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        await using var stranger = await locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithPatience();

        (await _store.Txn().If(lease.IsHeld()).Then(Op.Put("{order:42}:head", 1), Op.Put("{order:42}:line:1", 2)).CommitAsync()).Succeeded.ShouldBeTrue();
        (await _store.Group("order:42").GetVersionAsync()).ShouldBePositive();
        (await Should.ThrowAsync<ArgumentException>(async () => await _store.Txn().If(stranger.IsHeld()).Then(Op.Put("{order:42}:head", 1)).CommitAsync()))
            .Message.ShouldContain("'order:43' and '{order:42}:head'");
    }

    [Fact]
    public async Task A_store_with_a_partition_says_which_sequences_and_locks_its_transactions_can_use()
    {
        await using var store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots-shop",
            Partition = "shop",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });

        var refused = await Should.ThrowAsync<ArgumentException>(async () => await store.Txn().Then(Op.Put("order:1", 1), Op.Next("order")).CommitAsync());

        refused.Message.ShouldContain("'order:1' and 'order' are in different hash slots");
        refused.Message.ShouldContain("only the sequence and the lock with the name 'shop'");
        (await store.Txn().Then(Op.Put("order:1", 1), Op.Next("shop")).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task A_sequence_gives_numbers_as_soon_as_the_move_of_its_slot_is_over()
    {
        var sequence = _store.Sequence("moving");
        await sequence.NextAsync();
        var slot = await _cluster.SlotOfAsync("moving");
        var from = await _cluster.PrimaryOfAsync(slot);
        var to = await _cluster.PrimaryOfAsync((slot + (RedisCluster.Slots / 2)) % RedisCluster.Slots);
        to.ShouldNotBe(from);
        var before = await _cluster.CountTryAgainAsync();

        // The sequence is still on the source node, but its range key doesn't exist, so the node returns TRYAGAIN.
        var migration = await _cluster.BeginMigrationAsync(slot, to);
        var looking = sequence.PeekAsync().AsTask();
        var taking = sequence.NextAsync().AsTask();
        await Eventually.BecomesTrueAsync(async () => looking.IsCompleted || await _cluster.CountTryAgainAsync() > before, "the node has replied");
        looking.IsCompleted.ShouldBeFalse();
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await looking.WithPatience()).ShouldBeInRange(2, 3);
        (await taking.WithPatience()).First.ShouldBe(2);
    }

    [Fact]
    public async Task A_group_and_a_prefix_with_a_whole_tag_are_listed_and_a_range_in_several_slots_is_refused()
    {
        foreach (var key in (string[])["{cart:1}:a", "{cart:1}:b", "{cart:2}:a", "cart:1"])
            await _store.PutAsync(key, 1);

        (await _store.ListAsync<int>(KeyRange.Group("cart:1"))).Entries.Select(entry => entry.Key).ShouldBe(["{cart:1}:a", "{cart:1}:b"]);
        (await _store.CountAsync(KeyRange.Prefix("{cart:2}:"))).ShouldBe(1);
        (await Should.ThrowAsync<ArgumentException>(async () => await _store.CountAsync(KeyRange.Prefix("cart"))))
            .Message.ShouldContain("different hash slots");
    }

    [Fact]
    public async Task Entries_of_every_slot_have_a_revision_beside_them()
    {
        for (var key = 0; key < 50; key++)
        {
            var first = await _store.PutAsync($"spread:{key}", 1);
            (await _store.PutAsync($"spread:{key}", 2, first.Version)).ModifyRevision.ShouldBeGreaterThan(first.ModifyRevision);
            (await _store.Sequence($"spread:{key}").NextAsync()).First.ShouldBe(1);
        }
    }
}
