using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

/// <summary>Defines the contract of AllOf. This file covers the lease, and the other files cover atomicity, waiting, losses, and invalid input.</summary>
public abstract partial class AllOfContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task AllOf_holds_all_locks_with_one_lease_that_has_the_name_of_the_first()
    {
        await using var lease = (await Locks.AllOf("b", "a", "c").TryAcquireAsync().WithTestTimeout()).ShouldNotBeNull();

        lease.Name.ShouldBe(new LockName("b"));
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a", "c"]);
        lease.LeaseId.ShouldBe(lease.Parts[0].LeaseId);
        lease.FencingToken.ShouldBe(lease.Parts[0].FencingToken);
        lease.Parts.Select(part => part.LeaseId).ShouldBeUnique();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        lease.ThrowIfLost();
        foreach (var name in LockNames)
            (await OtherLocks.Mutex(name).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Releasing_a_composite_lease_frees_all_locks_and_is_idempotent()
    {
        var lease = await Locks.AllOf("b", "a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var next = await OtherLocks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // Releasing the previous lease again must not affect the next holder.
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await lease.DisposeAsync();

        next.ThrowIfLost();
        next.Parts[0].FencingToken.ShouldBeGreaterThan(lease.Parts[1].FencingToken);
        next.Parts[1].FencingToken.ShouldBeGreaterThan(lease.Parts[0].FencingToken);
        (await Locks.Mutex("a").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        Should.Throw<LockLostException>(lease.ThrowIfLost);
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [TimedFact]
    public async Task Composite_lease_is_lost_with_any_of_its_locks_and_releases_the_others()
    {
        var maxHold = TimeSpan.FromSeconds(2);
        var lease = await Locks.AllOf(Locks.Mutex("a"), Locks.Mutex("b", new LeaseOptions { MaxHold = maxHold })).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = lease.Lost.WaitForCancellationAsync();

        await Provider.PassAsync(maxHold);

        await notified;
        Should.Throw<LockLostException>(lease.ThrowIfLost).Name.ShouldBe(new LockName("b"));
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await using var next = await OtherLocks.AllOf("a", "b").AcquireAsync(LongWait).WithTestTimeout();
    }

    [Fact]
    public async Task AllOf_with_one_lock_behaves_like_that_lock()
    {
        await using var lease = await Locks.AllOf("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        lease.Name.ShouldBe(new LockName("a"));
        lease.Parts.ShouldBeEmpty();
        (await OtherLocks.Mutex("a").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Nested_AllOf_is_flattened()
    {
        var pair = Locks.AllOf("b", "c");

        await using var lease = await Locks.AllOf(Locks.Mutex("d"), pair, Locks.Mutex("a")).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        lease.Parts.Select(part => part.Name.Value).ShouldBe(["d", "b", "c", "a"]);
    }

    [Fact]
    public async Task Disposed_provider_rejects_AllOf_and_notifies_its_holder()
    {
        var existingLock = Locks.AllOf("a", "b");
        var lease = await Locks.AllOf("c", "d").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = lease.Lost.WaitForCancellationAsync();

        var disposing = Provider.DisposeLocksAsync().AsTask();

        await notified;
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await disposing.WithTestTimeout();
        Should.Throw<ObjectDisposedException>(() => Locks.AllOf("a", "b"));
        await Should.ThrowAsync<ObjectDisposedException>(() => existingLock.TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<ObjectDisposedException>(() => existingLock.AcquireAsync(LongWait).WithTestTimeout());
    }
}
