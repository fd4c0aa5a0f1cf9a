using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Administration;

public abstract partial class AdministrationContract<TFixture>
{
    [Fact]
    public async Task Forced_release_of_a_free_lock_returns_null()
    {
        (await Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldBeNull();
        (await ListNamesAsync("")).ShouldBeEmpty();
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_revokes_the_lease_and_issues_a_greater_token(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada", Ttl = TimeSpan.FromSeconds(10) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var forced = (await OtherAdministration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        forced.Name.ShouldBe(new LockName("document:42"));
        forced.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        var holder = forced.Holders.ShouldHaveSingleItem();
        holder.LeaseId.ShouldBe(lease.LeaseId);
        holder.Owner.ShouldBe("ada");
        await lease.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("is lost: an administrator");
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await lease.DisposeAsync();
        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_revokes_a_detached_lease_and_the_leases_that_hold_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada" }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(TimeSpan.FromSeconds(10)).WithTestTimeout());

        // Hold the detached lease and detach it again, and then hold it through the other provider.
        var heldLocally = await detached.HoldAsync().WithTestTimeout();
        var handle = await heldLocally.DetachAsync().WithTestTimeout();
        var held = await OtherLocks.Attach(handle).HoldAsync().WithTestTimeout();

        var forced = (await Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        forced.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        var holder = forced.Holders.ShouldHaveSingleItem();
        holder.IsDetached.ShouldBeTrue();
        holder.Owner.ShouldBe("ada");
        await held.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(held.ThrowIfLost).Message.ShouldContain("is lost: an administrator");
        (await held.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeFalse();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithTestTimeout());
        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
    }

    [Theory]
    [OfferedKinds]
    public async Task Waiter_acquires_the_lock_after_a_forced_release_and_keeps_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(
            async () => (await Administration.FindAsync("document:42").WithTestTimeout()) is { Waiters: 1 },
            "one caller is waiting");

        var forced = (await Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
        next.ThrowIfLost();

        // The release of the revoked lease must not affect the next holder.
        await lease.Lost.WaitForCancellationAsync();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        next.ThrowIfLost();
        (await Locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [InlineData(HeldAs.Reader)]
    [InlineData(HeldAs.Permit)]
    public async Task Forced_release_revokes_all_readers_or_permits(HeldAs kind)
    {
        var leases = new List<ILockLease>();
        for (var holder = 0; holder < 3; holder++)
        {
            var locks = holder % 2 == 0 ? Locks : OtherLocks;
            leases.Add(await GetSharedLock(locks).AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        }

        var leaseToDetach = await GetSharedLock(Locks).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await leaseToDetach.DetachAsync(LongTtl).WithTestTimeout());

        var forced = (await Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        forced.Holders.Count.ShouldBe(4);
        leases.ShouldAllBe(lease => lease.FencingToken < forced.FencingToken);
        forced.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        foreach (var lease in leases)
        {
            await lease.Lost.WaitForCancellationAsync();
            (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        }

        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
        (await Administration.FindAsync("document:42").WithTestTimeout()).ShouldBeNull();
        (await Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldBeNull();

        IDistributedLock GetSharedLock(ILockProvider locks) => kind == HeldAs.Reader ? locks.ReadLock("document:42") : locks.Semaphore("document:42", 4);
    }

    [Theory]
    [OfferedKinds]
    public async Task Forced_release_of_a_specific_lease_does_not_affect_the_next_holder(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(
            async () => (await Administration.FindAsync("document:42").WithTestTimeout()) is { Waiters: 1 },
            "one caller is waiting");

        // An ID that matches no holder releases nothing.
        (await Administration.ForceReleaseFromAsync("document:42", lease.LeaseId + "x").WithTestTimeout()).ShouldBeNull();
        lease.ThrowIfLost();

        var forced = (await OtherAdministration.ForceReleaseFromAsync("document:42", lease.LeaseId).WithTestTimeout()).ShouldNotBeNull();
        await using var next = await waiting.WithTestTimeout();
        var repeated = await Administration.ForceReleaseFromAsync("document:42", lease.LeaseId).WithTestTimeout();

        forced.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(lease.LeaseId);
        repeated.ShouldBeNull();
        next.ThrowIfLost();
        (await Administration.FindAsync("document:42").WithTestTimeout()).ShouldNotBeNull().HolderCount.ShouldBe(1);
    }

    [Fact]
    public async Task Forced_release_fails_a_pending_upgrade()
    {
        var reader = (IReadWriteLease)await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var other = await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var upgrading = reader.TryUpgradeAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await Administration.FindAsync("catalog").WithTestTimeout()) is { Waiters: 1 }, "the reader waits");

        (await OtherAdministration.ForceReleaseAsync("catalog").WithTestTimeout()).ShouldNotBeNull().Holders.Count.ShouldBe(2);

        await Should.ThrowAsync<LockLostException>(() => upgrading.WithTestTimeout());
        await using var writer = await OtherLocks.WriteLock("catalog").AcquireAsync(LongWait).WithTestTimeout();
    }
}
