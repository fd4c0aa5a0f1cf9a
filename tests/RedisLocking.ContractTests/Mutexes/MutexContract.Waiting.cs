using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

public abstract partial class MutexContract<TFixture>
{
    [Fact]
    public async Task A_waiter_of_another_provider_is_granted_the_lock_when_it_is_released()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = OtherLocks.Mutex("order:42").AcquireAsync(LongWait).AsTask();

        await holder.DisposeAsync();

        await using var lease = await waiting.WithPatience();
        (await Locks.Mutex("order:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
    }

    [Fact]
    public async Task A_free_lock_is_granted_without_a_wait_to_one_who_would_wait()
    {
        await using var lease = await Locks.Mutex("order:42").TryAcquireAsync(LongWait).WithPatience();

        lease.ShouldNotBeNull();
    }

    [Fact]
    public async Task Waiters_are_served_in_the_order_in_which_they_came()
    {
        var served = new List<int>();
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiters = Enumerable.Range(0, 8).Select(WaitAndLeaveAsync).ToArray();

        await holder.DisposeAsync();
        await Task.WhenAll(waiters).WithPatience();

        served.ShouldBe(Enumerable.Range(0, 8));

        async Task WaitAndLeaveAsync(int place)
        {
            await using var lease = await Locks.Mutex("order:42").AcquireAsync(LongWait);
            served.Add(place);
        }
    }

    [TimedFact]
    public async Task A_wait_that_ran_out_leaves_its_place_to_the_next_waiter()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var first = Locks.Mutex("order:42").TryAcquireAsync(ShortWait).AsTask();
        var second = Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);
        (await first.WithPatience()).ShouldBeNull();

        await holder.DisposeAsync();

        await using var lease = await second.WithPatience();
    }

    [Fact]
    public async Task The_longest_waits_wait_until_the_lock_is_free()
    {
        var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var infinite = TakeAndLeaveAsync(Timeout.InfiniteTimeSpan);
        var longest = TakeAndLeaveAsync(TimeSpan.MaxValue);
        infinite.IsCompleted.ShouldBeFalse();
        longest.IsCompleted.ShouldBeFalse();

        await holder.DisposeAsync();
        await Task.WhenAll(infinite, longest).WithPatience();

        async Task TakeAndLeaveAsync(TimeSpan wait)
        {
            await using var lease = await Locks.Mutex("order:42").AcquireAsync(wait);
        }
    }

    [Fact]
    public async Task An_infinite_wait_can_be_cancelled()
    {
        using var cancellation = new CancellationTokenSource();
        await using var holder = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = Locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan, cancellation.Token).AsTask();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithPatience());
    }
}
