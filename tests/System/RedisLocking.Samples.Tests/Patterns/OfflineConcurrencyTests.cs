using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests the offline concurrency patterns of enterprise applications.</summary>
public sealed class OfflineConcurrencyTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Temporal_read_returns_the_value_at_a_previous_revision()
    {
        await StoreA.History.EnableAsync(new HistoryLimits());
        var revision = (await StoreA.PutAsync("price", 7)).ModifyRevision;
        await StoreB.PutAsync("price", 8);

        (await StoreA.GetAsOfAsync<int>("price", revision))!.Value.ShouldBe(7);
    }

    [Fact]
    public async Task A_deadlock_has_one_victim()
    {
        var foo = await HoldingFlow.StartAsync(() => LocksA.Mutex("Foo").AcquireAsync(TimeSpan.Zero));
        var bar = await HoldingFlow.StartAsync(() => LocksB.Mutex("Bar").AcquireAsync(TimeSpan.Zero));

        var acquired = await Task.WhenAll(EditAsync(foo, LocksA.Mutex("Bar")), EditAsync(bar, LocksB.Mutex("Foo"))).WithTestTimeout();

        acquired.ShouldBe([true, false], ignoreOrder: true);

        static async Task<bool> EditAsync(HoldingFlow<ILockLease> flow, IDistributedLock other)
        {
            await using var first = flow.Lease;
            await using var second = await flow.Start(() => other.TryAcquireAsync(Timeout.InfiniteTimeSpan));
            return second is not null;
        }
    }

    [Fact]
    public async Task Acquiring_locks_out_of_alphabetical_order_throws_when_ordering_is_enforced()
    {
        await using var locks = new InMemoryLockProvider(new() { Deadlocks = { OutOfOrder = LockRuleAction.Refuse } });
        await using var foo = await locks.Mutex("Foo").AcquireAsync(TimeSpan.FromSeconds(5));

        await Should.ThrowAsync<LockOrderException>(async () => await locks.Mutex("Bar").AcquireAsync(TimeSpan.FromSeconds(5)));
    }

    // The SQL equivalent is an UPDATE with a NOT EXISTS condition for locks that other users hold.
    [Fact]
    public async Task Pessimistic_offline_lock_keeps_readers_and_writers_exclusive()
    {
        await using (var reader = await LocksA.ReadLock("customer:1").AcquireAsync(TimeSpan.Zero))
            (await LocksB.WriteLock("customer:1").TryAcquireAsync()).ShouldBeNull();

        await using var writer = await LocksB.WriteLock("customer:1").AcquireAsync(TimeSpan.Zero);
        var written = await StoreB.Txn().If(writer.IsHeld()).Then(Op.Put("customer:1", "Ann")).CommitAsync();

        written.Succeeded.ShouldBeTrue();
        (await LocksA.ReadLock("customer:1").TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Coarse_grained_lock_detects_a_change_to_any_group_member()
    {
        var crew = StoreA.Group("crew:1");
        await crew.ChangeAsync(0, [EntryChange.Put(crew.Key("name"), "B-Boys"), EntryChange.Put(crew.Key("move:1"), "windmill")]);
        var seen = await crew.GetVersionAsync();
        var moves = await StoreA.ListAsync<string>(KeyRange.Prefix("{crew:1}:move:"));

        await StoreB.PutAsync(crew.Key("move:2"), "head spin");

        moves.Entries.Single().Value.ShouldBe("windmill");
        var stale = await Should.ThrowAsync<VersionConflictException>(async () => await crew.ChangeAsync(seen, [EntryChange.Put(crew.Key("name"), "B-Girls")]));
        stale.Message.ShouldContain("'{crew:1}:move:2' was changed last");
    }
}
