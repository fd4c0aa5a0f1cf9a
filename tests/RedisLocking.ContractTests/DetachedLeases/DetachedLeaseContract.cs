using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

/// <summary>
/// Defines the contract of detached leases. This file covers detaching and attaching, and the other files cover acquisition, expiration, holding,
/// handles, owners, and multiple locks.
/// </summary>
public abstract partial class DetachedLeaseContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    /// <summary>A TTL that doesn't expire during any test.</summary>
    private static readonly TimeSpan LongTtl = TimeSpan.FromMinutes(10);

    [Theory]
    [OfferedKinds]
    public async Task Detached_lease_holds_the_lock_until_it_is_released_through_its_handle(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongTtl).WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
            (await locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        var detached = OtherLocks.Attach(handle);
        detached.Name.ShouldBe(new LockName("document:42"));
        detached.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        detached.Ttl.ShouldBe(LongTtl);
        detached.Parts.ShouldBeEmpty();
        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), LongTtl);
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        await ShouldBeInvalidAsync(detached);
        next.ThrowIfLost();
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_or_disposing_the_original_lease_after_detaching_has_no_effect(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());

        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("detached");
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await lease.DisposeAsync();

        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull();
        (await OtherLocks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [OfferedKinds]
    public async Task Lease_cannot_be_detached_twice_or_after_its_release(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());

        (await Should.ThrowAsync<LockLostException>(() => lease.DetachAsync().WithTestTimeout())).Message.ShouldContain("detached");
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        var released = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await released.DisposeAsync();
        (await Should.ThrowAsync<LockLostException>(() => released.DetachAsync().WithTestTimeout())).Message.ShouldContain("released");
    }

    [Theory]
    [OfferedKinds]
    public async Task Rejected_detach_leaves_the_lease_unchanged(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var ttl in new[] { TimeSpan.Zero, LeaseOptions.MinTtl - TimeSpan.FromTicks(1), LeaseOptions.MaxTtl + TimeSpan.FromTicks(1) })
            (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => lease.DetachAsync(ttl).WithTestTimeout())).ParamName.ShouldBe("ttl");
        await Should.ThrowAsync<OperationCanceledException>(
            () => lease.DetachAsync(cancellationToken: new CancellationToken(canceled: true)).WithTestTimeout());

        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task Detach_without_a_TTL_uses_the_TTL_of_the_lease(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Ttl = TimeSpan.FromMinutes(3) }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var detached = Locks.Attach(await lease.DetachAsync().WithTestTimeout());

        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(3));
    }

    [Fact]
    public async Task Detached_reader_shares_the_lock_with_readers_and_blocks_writers()
    {
        var reader = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await reader.DetachAsync(LongTtl).WithTestTimeout());
        await using (await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout())
            (await OtherLocks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        var writer = OtherLocks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var lease = await writer.WithTestTimeout();
    }

    [Fact]
    public async Task Detached_permit_counts_toward_the_semaphore_limit()
    {
        var first = await Locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await first.DetachAsync(LongTtl).WithTestTimeout());
        await using var second = await OtherLocks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await OtherLocks.Semaphore("smtp", 2).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var third = await OtherLocks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    private static async Task ShouldBeInvalidAsync(IDetachedLease detached)
    {
        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeFalse();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        (await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithTestTimeout())).Message.ShouldContain("detached lease");
    }
}
