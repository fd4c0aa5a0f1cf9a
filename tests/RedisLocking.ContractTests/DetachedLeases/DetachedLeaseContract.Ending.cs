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
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var detached = Locks.Attach(await lease.DetachAsync(ShortTtl).WithPatience());
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();

        await Provider.PassAsync(ShortTtl);

        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
        await ShouldBeInvalidAsync(detached);
        next.ThrowIfLost();
        (await Locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Reader)]
    public async Task Renewing_a_detached_lease_resets_its_TTL(HeldAs kind)
    {
        var ttl = TimeSpan.FromSeconds(6);
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var detached = OtherLocks.Attach(await lease.DetachAsync(ttl).WithPatience());

        for (var beat = 0; beat < 3; beat++)
        {
            await Provider.PassAsync(0.5 * ttl);
            (await detached.RenewAsync().WithPatience()).ShouldBeTrue();
        }

        (await detached.CheckAsync().WithPatience()).ShouldNotBeNull().ShouldBeGreaterThan(0.25 * ttl);
        (await Locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Checking_a_detached_lease_does_not_renew_it(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var detached = Locks.Attach(await lease.DetachAsync(ShortTtl).WithPatience());

        await Provider.PassAsync(0.6 * ShortTtl);
        await detached.CheckAsync().WithPatience();
        await Provider.PassAsync(0.6 * ShortTtl);

        (await detached.CheckAsync().WithPatience()).ShouldBeNull();
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_a_detached_lease_admits_a_waiter(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait).AsTask();
        var detached = Locks.Attach(await lease.DetachAsync(LongTtl).WithPatience());
        waiting.IsCompleted.ShouldBeFalse();

        (await detached.ReleaseAsync().WithPatience()).ShouldBeTrue();

        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(detached.FencingToken);
    }

    [Fact]
    public async Task Detached_lease_calls_with_a_canceled_token_have_no_effect()
    {
        var detached = Locks.Attach(await (await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithPatience()).DetachAsync(LongTtl).WithPatience());
        var cancelled = new CancellationToken(canceled: true);

        await Should.ThrowAsync<OperationCanceledException>(() => detached.CheckAsync(cancelled).WithPatience());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.RenewAsync(cancelled).WithPatience());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.ReleaseAsync(cancelled).WithPatience());
        await Should.ThrowAsync<OperationCanceledException>(() => detached.HoldAsync(cancelled).WithPatience());

        (await detached.ReleaseAsync().WithPatience()).ShouldBeTrue();
    }
}
