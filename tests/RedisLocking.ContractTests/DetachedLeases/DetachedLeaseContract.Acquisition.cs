using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

// These tests acquire a lock directly as a detached lease.
public abstract partial class DetachedLeaseContract<TFixture>
{
    [Theory]
    [OfferedKinds]
    public async Task Lock_acquired_as_a_detached_lease_is_held_until_its_handle_releases_it(HeldAs kind)
    {
        var lastToken = default(FencingToken);
        for (var round = 0; round < 3; round++)
        {
            var handle = await Locks.Lock(kind, "document:42", new LeaseOptions { Ttl = LongTtl, Owner = "job-7" })
                .TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
            var detached = OtherLocks.Attach(handle.ShouldNotBeNull());

            detached.Name.ShouldBe(new LockName("document:42"));
            detached.Owner.ShouldBe("job-7");
            detached.Ttl.ShouldBe(LongTtl);
            detached.FencingToken.ShouldBeGreaterThan(lastToken);
            lastToken = detached.FencingToken;
            foreach (var locks in new[] { Locks, OtherLocks })
            {
                (await locks.ConflictingLock(kind, "document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
                (await locks.ConflictingLock(kind, "document:42").TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
            }

            (await Locks.Attach(handle).RenewAsync().WithTestTimeout()).ShouldBeTrue();
            (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
            await ShouldBeInvalidAsync(detached);
        }

        await using var next = await OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lastToken);
    }

    [Theory]
    [OfferedKinds]
    public async Task Waiting_detached_acquire_succeeds_when_the_holder_releases_the_lock(HeldAs kind)
    {
        foreach (var locks in new[] { Locks, OtherLocks })
        {
            var holder = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            var waiting = locks.Lock(kind, "document:42").TryAcquireDetachedAsync(Timeout.InfiniteTimeSpan).AsTask();
            waiting.IsCompleted.ShouldBeFalse();

            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

            var detached = Locks.Attach((await waiting.WithTestTimeout()).ShouldNotBeNull());
            detached.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
            (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task Canceled_detached_acquire_does_not_block_other_callers(HeldAs kind)
    {
        var holder = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var waiting = OtherLocks.Lock(kind, "document:42").TryAcquireDetachedAsync(Timeout.InfiniteTimeSpan, cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());

        await holder.DisposeAsync();

        await using var next = await Locks.ConflictingLock(kind, "document:42").AcquireAsync(TimeSpan.FromSeconds(30)).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }

    [Fact]
    public async Task Detached_acquire_rejects_a_negative_wait() =>
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Locks.Mutex("document:42").TryAcquireDetachedAsync(TimeSpan.FromSeconds(-2))))
            .Message.ShouldContain("0 or more");
}
