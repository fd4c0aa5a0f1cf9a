using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

public abstract partial class DetachedLeaseContract<TFixture>
{
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(1);

    [TimedTheory]
    [OfferedKinds]
    public async Task Detached_lease_that_is_not_renewed_expires_and_admits_a_waiter(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(ShortTtl).WithTestTimeout());
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();

        await Provider.PassAsync(ShortTtl);

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        await ShouldBeInvalidAsync(detached);
        next.ThrowIfLost();
        (await Locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Reader)]
    public async Task Renewing_a_detached_lease_resets_its_TTL(HeldAs kind)
    {
        var ttl = TimeSpan.FromSeconds(6);
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = OtherLocks.Attach(await lease.DetachAsync(ttl).WithTestTimeout());

        for (var renewal = 0; renewal < 3; renewal++)
        {
            await Provider.PassAsync(0.5 * ttl);
            (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        }

        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull().ShouldBeGreaterThan(0.25 * ttl);
        (await Locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Checking_a_detached_lease_does_not_renew_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(ShortTtl).WithTestTimeout());

        // The two intervals exceed the TTL together, so the lease would remain valid only if the check renewed it.
        await Provider.PassAsync(0.6 * ShortTtl);
        await detached.CheckAsync().WithTestTimeout();
        await Provider.PassAsync(0.6 * ShortTtl);

        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_a_detached_lease_admits_a_waiter(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());
        waiting.IsCompleted.ShouldBeFalse();

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
    }

    [Fact]
    public async Task Detached_lease_calls_with_a_canceled_token_have_no_effect()
    {
        var lease = await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());
        var canceled = new CancellationToken(canceled: true);

        await Should.ThrowAsync<OperationCanceledException>(() => detached.CheckAsync(canceled).WithTestTimeout());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.RenewAsync(canceled).WithTestTimeout());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.ReleaseAsync(canceled).WithTestTimeout());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.HoldAsync(canceled).WithTestTimeout());

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }
}
