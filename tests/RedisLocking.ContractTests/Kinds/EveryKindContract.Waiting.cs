using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Kinds;

public abstract partial class EveryKindContract<TFixture>
{
    [Theory]
    [OfferedKinds]
    public async Task Waiter_acquires_the_lock_when_it_is_released(HeldAs kind)
    {
        var holder = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait).AsTask();
        waiting.IsCompleted.ShouldBeFalse();

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
        lease.ThrowIfLost();
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Wait_that_times_out_returns_null_or_throws_a_conflict(HeldAs kind)
    {
        await using var holder = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var tryAcquire = Locks.ConflictingLock(kind, "order:42").TryAcquireAsync(ShortWait).AsTask();
        var acquire = Locks.ConflictingLock(kind, "order:42").AcquireAsync(ShortWait).AsTask();

        await Provider.PassAsync(ShortWait);

        (await tryAcquire.WithTestTimeout()).ShouldBeNull();
        var conflict = await Should.ThrowAsync<LockConflictException>(() => acquire.WithTestTimeout());
        conflict.Name.ShouldBe(new LockName("order:42"));
        conflict.Message.ShouldContain("waited 0.3 s");
        conflict.RetryAfter.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(1));
    }

    [Theory]
    [OfferedKinds]
    public async Task Canceled_wait_throws_and_the_next_waiter_acquires_the_lock(HeldAs kind)
    {
        using var cancellation = new CancellationTokenSource();
        var holder = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = Locks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        var second = Locks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait).AsTask();

        await cancellation.CancelAsync();
        var canceled = await Should.ThrowAsync<OperationCanceledException>(() => first.WithTestTimeout());
        canceled.CancellationToken.ShouldBe(cancellation.Token);
        second.IsCompleted.ShouldBeFalse();

        await holder.DisposeAsync();
        await using var lease = await second.WithTestTimeout();
    }

    [Theory]
    [OfferedKinds]
    public async Task Cancellation_that_races_with_the_acquisition_never_leaks_the_lock(HeldAs kind)
    {
        for (var round = 0; round < 100; round++)
        {
            using var cancellation = new CancellationTokenSource();
            var holder = await Locks.Lock(kind, "order:42").AcquireAsync(LongWait).WithTestTimeout();
            var waiting = AcquireAndReleaseAsync(cancellation.Token);

            await Task.WhenAll(Task.Run(cancellation.Cancel), Task.Run(() => holder.DisposeAsync().AsTask()), waiting).WithTestTimeout();

            await using var next = await Locks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait).WithTestTimeout();
        }

        async Task AcquireAndReleaseAsync(CancellationToken cancellationToken)
        {
            try
            {
                await using var lease = await Locks.ConflictingLock(kind, "order:42").AcquireAsync(LongWait, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                cancellationToken.IsCancellationRequested.ShouldBeTrue();
            }
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task Acquire_with_a_canceled_token_acquires_nothing(HeldAs kind)
    {
        var canceled = new CancellationToken(canceled: true);

        foreach (var wait in new[] { TimeSpan.Zero, LongWait, Timeout.InfiniteTimeSpan })
        {
            await Should.ThrowAsync<OperationCanceledException>(() => Locks.Lock(kind, "order:42").TryAcquireAsync(wait, canceled).WithTestTimeout());
            await Should.ThrowAsync<OperationCanceledException>(() => Locks.Lock(kind, "order:42").AcquireAsync(wait, canceled).WithTestTimeout());
        }

        await using var lease = await Locks.ConflictingLock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }
}
