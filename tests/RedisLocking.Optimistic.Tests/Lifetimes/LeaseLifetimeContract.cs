using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests entries whose lifetime is bound to a lease or a session.</summary>
public abstract class LeaseLifetimeContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private IDistributedLock Mutex => Tested.Locks.Mutex(Tested.LockName);

    [Fact]
    public async Task Entries_bound_to_a_lease_are_absent_as_soon_as_it_is_released()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.Txn().Then(Op.Put("{g}:a", 1, Lifetime.Of(lease)), Op.Put("{g}:b", 1, Lifetime.Of(lease)), Op.Put("{g}:c", 1)).CommitAsync();
        (await OtherStore.CountAsync(KeyRange.All)).ShouldBe(3);
        var group = OtherStore.Group("g");
        var versionBeforeRelease = await group.GetVersionAsync();

        await lease.ReleaseAsync();

        await Should.ThrowAsync<VersionConflictException>(async () => await group.ChangeAsync(versionBeforeRelease, [EntryChange.Put("{g}:d", 1)]));
        (await OtherStore.ListAsync<int>(KeyRange.All)).Entries.Select(entry => entry.Key).ShouldBe(["{g}:c"]);
        (await OtherStore.GetAsync<int>("{g}:a")).ShouldBeNull();
    }

    [Fact]
    public async Task Watches_see_all_entries_of_a_released_lease_deleted_in_one_revision()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        await using var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var startRevision = (await Store.Txn().Then(Op.Put("a", 1, Lifetime.Of(lease)), Op.Put("b", 1, Lifetime.Of(lease))).CommitAsync()).Revision;
        var watch = OtherStore.WatchAsync<int>(KeyRange.All, startRevision).Take(2).ToListAsync().AsTask();

        await Tested.Administration.ForceReleaseAsync(Tested.LockName);

        var changes = await watch.WithTestTimeout();
        changes.Select(change => change.Key).ShouldBe(["a", "b"], ignoreOrder: true);
        changes.ShouldAllBe(change => change.Entry == null);
        changes.Select(change => change.Revision).Distinct().Count().ShouldBe(1);
        (await Store.ListChangesAsync<int>(KeyRange.All, startRevision).ToListAsync()).ShouldBe(changes);
    }

    [Fact]
    public async Task Rewritten_entry_does_not_expire_with_its_previous_lease()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("a", 1, Lifetime.Of(lease));
        await Store.PutAsync("b", 1, Lifetime.Of(lease));
        await Store.PutAsync("a", 2);
        await lease.ReleaseAsync();
        await using var next = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("b", 2, Expected.Absent, Lifetime.Of(next));

        (await OtherStore.GetAllAsync<int>(["a", "b"])).Select(entry => entry?.Value).ShouldBe([2, 2]);
    }

    [Fact]
    public async Task Put_bound_to_a_released_lease_throws_and_writes_nothing()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await lease.ReleaseAsync();

        (await Should.ThrowAsync<LockLostException>(async () => await Store.Txn().Then(Op.Put("other", 1), Op.Put("a", 1, Lifetime.Of(lease))).CommitAsync()))
            .Message.ShouldContain("Nothing was written");

        (await Store.GetAsync<int>("other")).ShouldBeNull();
    }

    [Fact]
    public async Task Released_lease_is_ignored_in_a_branch_that_is_not_executed()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await lease.ReleaseAsync();

        var result = await Store.Txn().If(lease.IsHeld()).Then(Op.Put("a", 1, Lifetime.Of(lease))).Else(Op.Put("b", 1)).CommitAsync();

        result.Succeeded.ShouldBeFalse();
        (await Store.GetAllAsync<int>(["a", "b"])).Select(entry => entry?.Value).ShouldBe([null, 1]);
    }

    [Fact]
    public async Task Entries_bound_to_a_detached_lease_exist_until_it_is_released()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(TimeSpan.FromMinutes(1));
        var detached = Tested.Locks.Attach(handle);
        await Store.PutAsync("a", 1, Lifetime.Of(detached));
        (await OtherStore.GetAsync<int>("a")).ShouldNotBeNull();

        await detached.ReleaseAsync();

        (await OtherStore.GetAsync<int>("a")).ShouldBeNull();
        await Should.ThrowAsync<LockLostException>(async () => await Store.PutAsync("a", 1, Lifetime.Of(detached)));
    }

    [Fact]
    public async Task Entry_can_be_bound_to_one_of_multiple_lock_holders()
    {
        var first = await Tested.Locks.ReadLock(Tested.LockName).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("a", 1, Lifetime.Of(first));
        await using var second = await Tested.Locks.ReadLock(Tested.LockName).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("b", 1, Lifetime.Of(second));
        (await OtherStore.CountAsync(KeyRange.All)).ShouldBe(2);

        await first.ReleaseAsync();

        (await OtherStore.ListAsync<int>(KeyRange.All)).Entries.Single().Key.ShouldBe("b");
    }

    [Fact]
    public async Task Entries_bound_to_an_upgraded_read_lease_expire_with_the_write_lease()
    {
        var reader = await Tested.Locks.ReadLock(Tested.LockName).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("a", 1, Lifetime.Of(reader));

        var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();
        await reader.DisposeAsync();
        (await OtherStore.GetAsync<int>("a")).ShouldNotBeNull();

        await writer.ReleaseAsync();
        (await OtherStore.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Entries_bound_to_a_session_or_its_leases_expire_when_it_is_closed()
    {
        Assert.SkipWhen(VendorProfile.Selected == VendorProfile.EqualTags, "A server that requires equal hash tags cannot bind an entry to a session.");
        var session = await Tested.Locks.OpenSessionAsync(TimeSpan.FromMinutes(1));
        var lease = await session.Mutex(Tested.LockName).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.PutAsync("a", 1, Lifetime.Of(session));
        await Store.PutAsync("b", 1, Lifetime.Of(lease));
        (await OtherStore.CountAsync(KeyRange.All)).ShouldBe(2);

        await session.CloseAsync();

        (await OtherStore.CountAsync(KeyRange.All)).ShouldBe(0);
        (await lease.ReleaseAsync()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(async () => await Store.PutAsync("a", 1, Lifetime.Of(session)));
    }
}
