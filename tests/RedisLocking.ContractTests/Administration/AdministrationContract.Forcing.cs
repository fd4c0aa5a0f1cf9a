using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Administration;

public abstract partial class AdministrationContract<TFixture>
{
    [Fact]
    public async Task Forced_release_of_a_free_lock_returns_null()
    {
        (await Administration.ForceReleaseAsync("document:42").WithPatience()).ShouldBeNull();
        (await NamesAsync("")).ShouldBeEmpty();
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_revokes_the_lease_and_issues_a_greater_token(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada", Ttl = TimeSpan.FromSeconds(10) })
            .AcquireAsync(TimeSpan.Zero).WithPatience();

        var forced = (await OtherAdministration.ForceReleaseAsync("document:42").WithPatience()).ShouldNotBeNull();

        forced.Name.ShouldBe(new LockName("document:42"));
        forced.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        (forced.Holders.ShouldHaveSingleItem().LeaseId, forced.Holders[0].Owner).ShouldBe((lease.LeaseId, "ada"));
        await lease.Lost.CancelledAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("is lost: an administrator");
        (await lease.ReleaseAsync().WithPatience()).ShouldBeFalse();
        await lease.DisposeAsync();
        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_revokes_a_detached_lease_and_the_leases_that_hold_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada" }).AcquireAsync(TimeSpan.Zero).WithPatience();
        var detached = Locks.Attach(await lease.DetachAsync(TimeSpan.FromSeconds(10)).WithPatience());
        var held = await OtherLocks.Attach(await (await detached.HoldAsync().WithPatience()).DetachAsync().WithPatience()).HoldAsync().WithPatience();

        var forced = (await Administration.ForceReleaseAsync("document:42").WithPatience()).ShouldNotBeNull();

        forced.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        (forced.Holders.ShouldHaveSingleItem().IsDetached, forced.Holders[0].Owner).ShouldBe((true, "ada"));
        await held.Lost.CancelledAsync();
        Should.Throw<LockLostException>(held.ThrowIfLost).Message.ShouldContain("is lost: an administrator");
        (await held.ReleaseAsync().WithPatience()).ShouldBeFalse();
        (await detached.CheckAsync().WithPatience()).ShouldBeNull();
        (await detached.RenewAsync().WithPatience()).ShouldBeFalse();
        (await detached.ReleaseAsync().WithPatience()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithPatience());
        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
    }

    [Theory]
    [OfferedKinds]
    public async Task Waiter_acquires_the_lock_after_a_forced_release_and_keeps_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await Administration.FindAsync("document:42").WithPatience()) is { Waiters: 1 }, "one waits");

        var forced = (await Administration.ForceReleaseAsync("document:42").WithPatience()).ShouldNotBeNull();

        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
        next.ThrowIfLost();
        await lease.Lost.CancelledAsync();
        (await lease.ReleaseAsync().WithPatience()).ShouldBeFalse();
        next.ThrowIfLost();
        (await Locks.Lock(kind == HeldAs.Reader ? HeldAs.Writer : kind, "document:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
    }

    [Theory]
    [InlineData(HeldAs.Reader)]
    [InlineData(HeldAs.Permit)]
    public async Task Forced_release_revokes_all_readers_or_permits(HeldAs kind)
    {
        var leases = new List<ILockLease>();
        for (var holder = 0; holder < 3; holder++)
            leases.Add(await Held(holder % 2 == 0 ? Locks : OtherLocks).AcquireAsync(TimeSpan.Zero).WithPatience());
        var detached = Locks.Attach(await (await Held(Locks).AcquireAsync(TimeSpan.Zero).WithPatience()).DetachAsync(LongTtl).WithPatience());

        var forced = (await Administration.ForceReleaseAsync("document:42").WithPatience()).ShouldNotBeNull();

        forced.Holders.Count.ShouldBe(4);
        leases.ShouldAllBe(lease => lease.FencingToken < forced.FencingToken);
        forced.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        foreach (var lease in leases)
        {
            await lease.Lost.CancelledAsync();
            (await lease.ReleaseAsync().WithPatience()).ShouldBeFalse();
        }

        (await detached.CheckAsync().WithPatience()).ShouldBeNull();
        (await Administration.FindAsync("document:42").WithPatience()).ShouldBeNull();
        (await Administration.ForceReleaseAsync("document:42").WithPatience()).ShouldBeNull();

        IDistributedLock Held(ILockProvider locks) => kind == HeldAs.Reader ? locks.ReadLock("document:42") : locks.Semaphore("document:42", 4);
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_of_a_specific_lease_does_not_affect_the_next_holder(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await Administration.FindAsync("document:42").WithPatience()) is { Waiters: 1 }, "one waits");
        (await Administration.ForceReleaseFromAsync("document:42", lease.LeaseId + "x").WithPatience()).ShouldBeNull();
        lease.ThrowIfLost();

        var forced = (await OtherAdministration.ForceReleaseFromAsync("document:42", lease.LeaseId).WithPatience()).ShouldNotBeNull();
        await using var next = await waiting.WithPatience();
        var repeated = await Administration.ForceReleaseFromAsync("document:42", lease.LeaseId).WithPatience();

        forced.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(lease.LeaseId);
        repeated.ShouldBeNull();
        next.ThrowIfLost();
        (await Administration.FindAsync("document:42").WithPatience()).ShouldNotBeNull().HolderCount.ShouldBe(1);
    }

    [Fact]
    public async Task Forced_release_fails_a_pending_upgrade()
    {
        var reader = (IReadWriteLease)await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithPatience();
        await using var other = await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithPatience();
        var upgrading = reader.TryUpgradeAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await Administration.FindAsync("catalog").WithPatience()) is { Waiters: 1 }, "the reader waits");

        (await OtherAdministration.ForceReleaseAsync("catalog").WithPatience()).ShouldNotBeNull().Holders.Count.ShouldBe(2);

        await Should.ThrowAsync<LockLostException>(() => upgrading.WithPatience());
        await using var writer = await OtherLocks.WriteLock("catalog").AcquireAsync(LongWait).WithPatience();
    }
}
