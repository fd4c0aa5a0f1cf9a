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
        _cluster = await SharedCluster.GetAsync();
        _store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Transaction_across_two_slots_throws_an_error_that_includes_both_keys()
    {
        var exception = await Should.ThrowAsync<ArgumentException>(
            async () => await _store.ChangeAllAsync([EntryChange.Put("account:1", 1), EntryChange.Put("account:2", 1)]));

        exception.Message.ShouldContain("'account:1' and 'account:2' are in different hash slots");
        (await _store.GetAsync<int>("account:1")).ShouldBeNull();
        await Should.ThrowAsync<ArgumentException>(_store.RunAsync(async tx =>
        {
            await tx.GetAsync<int>("account:1");
            await tx.GetAsync<int>("account:2");
        }));
    }

    [Fact]
    public async Task Transaction_body_that_has_read_many_keys_cannot_read_from_another_slot()
    {
        var exception = await Should.ThrowAsync<ArgumentException>(_store.RunAsync(async tx =>
        {
            await tx.GetManyAsync<int>(Enumerable.Range(0, 20).Select(index => $"{{many:1}}:{index}"));
            await tx.GetAsync<int>("{many:2}:0");
        }));

        exception.Message.ShouldContain("different hash slots");
    }

    [Fact]
    public async Task Hash_tag_puts_entries_and_their_group_and_lock_in_one_slot()
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots-locks",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var otherLease = await locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await _store.Txn().If(lease.IsHeld()).Then(Op.Put("{order:42}:head", 1), Op.Put("{order:42}:line:1", 2)).CommitAsync()).Succeeded.ShouldBeTrue();
        (await _store.Group("order:42").GetVersionAsync()).ShouldBePositive();
        (await Should.ThrowAsync<ArgumentException>(async () => await _store.Txn().If(otherLease.IsHeld()).Then(Op.Put("{order:42}:head", 1)).CommitAsync()))
            .Message.ShouldContain("'order:43' and '{order:42}:head'");
    }

    [Fact]
    public async Task Cross_slot_error_of_a_partitioned_store_identifies_the_usable_sequence_and_lock()
    {
        await using var store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _cluster.ConnectionString,
            KeyPrefix = "slots-shop",
            Partition = "shop",
            OperationDeadline = TimeSpan.FromSeconds(30),
        });

        var exception = await Should.ThrowAsync<ArgumentException>(async () => await store.Txn().Then(Op.Put("order:1", 1), Op.Next("order")).CommitAsync());

        exception.Message.ShouldContain("'order:1' and 'order' are in different hash slots");
        exception.Message.ShouldContain("only the sequence and the lock with the name 'shop'");
        (await store.Txn().Then(Op.Put("order:1", 1), Op.Next("shop")).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Sequence_issues_numbers_as_soon_as_its_slot_migration_completes()
    {
        var sequence = _store.Sequence("moving");
        await sequence.NextAsync();
        var slot = await _cluster.GetSlotAsync("moving");
        var from = await _cluster.GetPrimaryAsync(slot);
        var to = await _cluster.GetPrimaryAsync((slot + (RedisCluster.Slots / 2)) % RedisCluster.Slots);
        to.ShouldNotBe(from);
        var tryAgainCountBefore = await _cluster.CountTryAgainAsync();

        // The sequence is still on the source node, but its range key doesn't exist, so the node returns TRYAGAIN.
        var migration = await _cluster.BeginMigrationAsync(slot, to);
        var peekTask = sequence.PeekAsync().AsTask();
        var nextTask = sequence.NextAsync().AsTask();
        await Eventually.BecomesTrueAsync(
            async () => peekTask.IsCompleted || await _cluster.CountTryAgainAsync() > tryAgainCountBefore,
            "the node has replied");
        peekTask.IsCompleted.ShouldBeFalse();
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        // The peek can run before or after the allocation.
        (await peekTask.WithTestTimeout()).ShouldBeInRange(2, 3);
        (await nextTask.WithTestTimeout()).First.ShouldBe(2);
    }

    [Fact]
    public async Task Listing_supports_a_group_or_a_prefix_with_a_full_hash_tag_and_rejects_a_range_across_slots()
    {
        foreach (var key in (string[])["{cart:1}:a", "{cart:1}:b", "{cart:2}:a", "cart:1"])
            await _store.PutAsync(key, 1);

        (await _store.ListAsync<int>(KeyRange.Group("cart:1"))).Entries.Select(entry => entry.Key).ShouldBe(["{cart:1}:a", "{cart:1}:b"]);
        (await _store.CountAsync(KeyRange.Prefix("{cart:2}:"))).ShouldBe(1);
        (await Should.ThrowAsync<ArgumentException>(async () => await _store.CountAsync(KeyRange.Prefix("cart"))))
            .Message.ShouldContain("different hash slots");
    }

    [Fact]
    public async Task Revisions_and_sequences_work_in_every_slot()
    {
        for (var key = 0; key < 50; key++)
        {
            var first = await _store.PutAsync($"spread:{key}", 1);
            (await _store.PutAsync($"spread:{key}", 2, first.Version)).ModifyRevision.ShouldBeGreaterThan(first.ModifyRevision);
            (await _store.Sequence($"spread:{key}").NextAsync()).First.ShouldBe(1);
        }
    }
}
