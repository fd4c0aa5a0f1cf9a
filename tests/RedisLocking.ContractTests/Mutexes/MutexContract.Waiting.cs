using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

public abstract partial class MutexContract<TFixture>
{
    [Fact]
    public async Task Waiter_of_another_provider_acquires_the_mutex_when_it_is_released()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(() => Provider.HasWaiterAsync("order:42"), "the other provider waits");
        waiting.IsCompleted.ShouldBeFalse();

        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        (await Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Free_mutex_is_acquired_immediately_even_with_a_wait()
    {
        await using var lease = await Locks.Mutex("order:42").TryAcquireAsync(LongWait).WithTestTimeout();

        lease.ShouldNotBeNull();
    }

    [Fact]
    public async Task Waiters_are_served_in_arrival_order()
    {
        var served = new List<int>();
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiters = Enumerable.Range(0, 8).Select(AcquireAndRecordAsync).ToArray();

        await holder.DisposeAsync();
        await Task.WhenAll(waiters).WithTestTimeout();

        served.ShouldBe(Enumerable.Range(0, 8));

        async Task AcquireAndRecordAsync(int position)
        {
            await using var lease = await Locks.Mutex("order:42").AcquireAsync(LongWait);
            served.Add(position);
        }
    }

    [TimedFact]
    public async Task Next_waiter_acquires_the_mutex_after_an_earlier_wait_times_out()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = Locks.Mutex("order:42").TryAcquireAsync(ShortWait).AsTask();
        var second = Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);
        (await first.WithTestTimeout()).ShouldBeNull();

        await holder.DisposeAsync();

        await using var lease = await second.WithTestTimeout();
    }

    [Fact]
    public async Task Infinite_and_maximum_waits_last_until_the_lock_is_free()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var infinite = AcquireAndReleaseAsync(Timeout.InfiniteTimeSpan);
        var maximum = AcquireAndReleaseAsync(TimeSpan.MaxValue);
        infinite.IsCompleted.ShouldBeFalse();
        maximum.IsCompleted.ShouldBeFalse();

        await holder.DisposeAsync();
        await Task.WhenAll(infinite, maximum).WithTestTimeout();

        async Task AcquireAndReleaseAsync(TimeSpan wait)
        {
            await using var lease = await Locks.Mutex("order:42").AcquireAsync(wait);
        }
    }

    [Fact]
    public async Task An_infinite_wait_can_be_canceled()
    {
        using var cancellation = new CancellationTokenSource();
        await using var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan, cancellation.Token).AsTask();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }
}
