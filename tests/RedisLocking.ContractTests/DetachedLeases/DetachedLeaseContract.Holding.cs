using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

public abstract partial class DetachedLeaseContract<TFixture>
{
    [TimedTheory]
    [OfferedKinds]
    public async Task Held_detached_lease_is_renewed_and_detaches_again_to_the_same_handle(HeldAs kind)
    {
        // Long enough to tolerate a renewal that an overloaded machine delays for seconds.
        var ttl = TimeSpan.FromSeconds(5);
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(ttl).WithTestTimeout();
        var detached = OtherLocks.Attach(handle);

        var held = await detached.HoldAsync().WithTestTimeout();
        await Provider.PassAsync(1.3 * ttl);

        held.ThrowIfLost();
        held.Name.ShouldBe(detached.Name);
        held.FencingToken.ShouldBe(detached.FencingToken);

        // A held detached lease can be detached again, but not with a different TTL.
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => held.DetachAsync(LongTtl).WithTestTimeout())).ParamName.ShouldBe("ttl");
        (await held.DetachAsync().WithTestTimeout()).ShouldBe(handle);
        Should.Throw<LockLostException>(held.ThrowIfLost).Message.ShouldContain("detached");

        // Releasing the lease that was detached again has no effect, so its handle can still be held.
        (await held.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await held.DisposeAsync();

        await using var again = await Locks.Attach(handle).HoldAsync().WithTestTimeout();
        again.LeaseId.ShouldBe(held.LeaseId);
        again.FencingToken.ShouldBe(held.FencingToken);
        again.LeaseId.ShouldNotBe(lease.LeaseId);
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_a_held_detached_lease_invalidates_its_handle(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = OtherLocks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout());
        var held = await detached.HoldAsync().WithTestTimeout();

        (await held.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await ShouldBeInvalidAsync(detached);
        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Theory]
    [OfferedKinds]
    public async Task First_holder_to_release_a_detached_lease_releases_it_for_all_holders(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(TimeSpan.FromSeconds(3)).WithTestTimeout();
        var first = await Locks.Attach(handle).HoldAsync().WithTestTimeout();
        var second = await OtherLocks.Attach(handle).HoldAsync().WithTestTimeout();

        // A holder that detaches again must not affect the other two.
        var third = await Locks.Attach(handle).HoldAsync().WithTestTimeout();
        (await third.DetachAsync().WithTestTimeout()).ShouldBe(handle);

        (await first.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await second.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(second.ThrowIfLost);
        (await second.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        first.Lost.IsCancellationRequested.ShouldBeFalse();
        await ShouldBeInvalidAsync(Locks.Attach(handle));
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_a_handle_signals_Lost_to_the_holder_of_its_lease(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(TimeSpan.FromSeconds(3)).WithTestTimeout();
        var held = await OtherLocks.Attach(handle).HoldAsync().WithTestTimeout();

        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await held.Lost.WaitForCancellationAsync();
        (await held.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
    }

    [Theory]
    [OfferedKinds]
    public async Task Handle_can_be_used_concurrently_by_many_callers(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongTtl).WithTestTimeout();

        var callers = Enumerable.Range(0, 20).Select(caller => Task.Run(() => UseAsync(caller % 2 == 0 ? Locks : OtherLocks)));
        await Task.WhenAll(callers).WithTestTimeout();
        var releases = Enumerable.Range(0, 10).Select(_ => Task.Run(() => Locks.Attach(handle).ReleaseAsync().AsTask()));
        var results = await Task.WhenAll(releases).WithTestTimeout();

        results.Count(wasReleased => wasReleased).ShouldBe(1);
        await using var next = await OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        async Task UseAsync(ILockProvider locks)
        {
            var detached = locks.Attach(handle);
            (await detached.RenewAsync()).ShouldBeTrue();
            var held = await detached.HoldAsync();
            held.ThrowIfLost();
            (await detached.CheckAsync()).ShouldNotBeNull();
            (await held.DetachAsync()).ShouldBe(handle);
        }
    }

    [Theory]
    [InlineData(HeldAs.Reader)]
    [InlineData(HeldAs.Writer)]
    public async Task Held_detached_reader_or_writer_cannot_be_upgraded_or_downgraded(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await using var held = await Locks.Attach(await lease.DetachAsync(LongTtl).WithTestTimeout()).HoldAsync().WithTestTimeout();

        held.ShouldNotBeAssignableTo<IReadWriteLease>();
    }
}
