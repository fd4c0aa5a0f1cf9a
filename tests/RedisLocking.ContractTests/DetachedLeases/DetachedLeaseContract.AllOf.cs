using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

public abstract partial class DetachedLeaseContract<TFixture>
{
    private IDistributedLock OneLockOfEachKind => Locks.AllOf(Locks.WriteLock("b"), Locks.Mutex("a"), Locks.ReadLock("c"), Locks.Semaphore("d", 3));

    [Fact]
    public async Task Multiple_locks_are_detached_under_one_handle()
    {
        var lease = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongTtl).WithTestTimeout();

        var detached = OtherLocks.Attach(handle);

        detached.Name.ShouldBe(new LockName("b"));
        detached.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a", "c", "d"]);
        detached.FencingToken.ShouldBe(detached.Parts[0].FencingToken);
        foreach (var (part, before) in detached.Parts.Zip(lease.Parts))
            part.FencingToken.ShouldBeGreaterThan(before.FencingToken);
        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), LongTtl);
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        (await OtherLocks.Mutex("a").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.ReadLock("b").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.WriteLock("c").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        // Releasing the original lease has no effect, so the handle can still release the locks.
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await ShouldBeInvalidAsync(detached);
        await using var next = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Multiple_detached_locks_can_be_held_and_detached_again_with_the_same_handle()
    {
        var original = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();

        var held = await OtherLocks.Attach(handle).HoldAsync().WithTestTimeout();
        held.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a", "c", "d"]);
        held.ThrowIfLost();
        (await held.DetachAsync().WithTestTimeout()).ShouldBe(handle);
        Should.Throw<LockLostException>(held.ThrowIfLost);

        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Composite_detached_lease_is_lost_when_one_of_its_locks_is_revoked()
    {
        var original = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();
        var detached = Locks.Attach(handle);

        (await OtherAdministration.ForceReleaseAsync("a").WithTestTimeout()).ShouldNotBeNull();

        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeFalse();
        (await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithTestTimeout())).Name.ShouldBe(new LockName("a"));
        (await detached.Parts[0].CheckAsync().WithTestTimeout()).ShouldNotBeNull(); // The remaining parts must be released through the handle.
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await using var next = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Composite_lease_with_a_lost_part_cannot_be_detached_and_leaves_no_lock_held()
    {
        var lease = await OneLockOfEachKind.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await OtherAdministration.ForceReleaseAsync("a").WithTestTimeout();
        await lease.Lost.WaitForCancellationAsync();

        await Should.ThrowAsync<LockLostException>(() => lease.DetachAsync(LongTtl).WithTestTimeout());
        await lease.DisposeAsync();

        await using var next = await OneLockOfEachKind.AcquireAsync(LongWait).WithTestTimeout();
    }
}
