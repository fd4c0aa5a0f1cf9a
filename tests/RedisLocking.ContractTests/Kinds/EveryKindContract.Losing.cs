using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Kinds;

public abstract partial class EveryKindContract<TFixture>
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(2);

    [TimedTheory]
    [OfferedKinds]
    public async Task A_lease_that_was_held_for_its_MaxHold_is_lost_and_leaves_the_lock_to_a_waiter(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "order:42", new LeaseOptions { MaxHold = MaxHold }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = lease.Lost.WaitForCancellationAsync();
        var waiting = OtherLocks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait).AsTask();

        await Provider.PassAsync(MaxHold);

        await notified;
        var loss = Should.Throw<LockLostException>(lease.ThrowIfLost);
        loss.Name.ShouldBe(new LockName("order:42"));
        loss.Message.ShouldContain("order:42");
        loss.Message.ShouldContain("MaxHold");
        await using var next = await waiting.WithTestTimeout();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await lease.DisposeAsync();
        next.ThrowIfLost();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        (await Locks.Lock(kind, "order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Held_lease_is_renewed_beyond_its_TTL(HeldAs kind)
    {
        // Long enough to tolerate a renewal that an overloaded machine delays for seconds.
        var ttl = TimeSpan.FromSeconds(5);
        var lease = await Locks.Lock(kind, "order:42", new LeaseOptions { Ttl = ttl }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await Provider.PassAsync(1.3 * ttl);

        lease.ThrowIfLost();
        (await OtherLocks.ConflictingLock(kind, "order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task Disposed_provider_rejects_acquisitions(HeldAs kind)
    {
        var existingLock = Locks.Lock(kind, "order:42");
        await Provider.DisposeLocksAsync();

        Should.Throw<ObjectDisposedException>(() => Locks.Lock(kind, "order:42"));
        await Should.ThrowAsync<ObjectDisposedException>(() => existingLock.TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<ObjectDisposedException>(() => existingLock.AcquireAsync(LongWait).WithTestTimeout());
    }

    [Theory]
    [OfferedKinds]
    public async Task Disposed_provider_notifies_its_holders_and_lets_them_release(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = lease.Lost.WaitForCancellationAsync();

        var disposing = Provider.DisposeLocksAsync().AsTask();

        await notified;
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("provider");
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await disposing.WithTestTimeout();
    }

    [Theory]
    [OfferedKinds]
    public async Task Disposed_provider_fails_its_waiters(HeldAs kind)
    {
        await using var holder = await OtherLocks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait).AsTask();

        await Provider.DisposeLocksAsync();

        var unavailable = await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout());
        unavailable.Name.ShouldBe(new LockName("order:42"));
    }
}
