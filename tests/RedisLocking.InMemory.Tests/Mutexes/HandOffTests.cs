using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Mutexes;

/// <summary>Verifies behavior beyond the contract: a release immediately hands off the lock to the caller that has waited longest.</summary>
[Tier.Unit]
public sealed class HandOffTests : IDisposable
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks;
    private readonly IDistributedLock _mutex;

    public HandOffTests()
    {
        _locks = new InMemoryLockProvider(timeProvider: _time);
        _mutex = _locks.Mutex("order:42");
    }

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task New_caller_never_overtakes_a_waiter()
    {
        var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
        var waiting = _mutex.AcquireAsync(Wait).AsTask();

        await holder.DisposeAsync();

        (await _mutex.TryAcquireAsync()).ShouldBeNull();
        await using var lease = await waiting.WithTestTimeout();
    }

    [Fact]
    public async Task Wait_expires_exactly_at_its_timeout()
    {
        await using var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
        var waiting = _mutex.TryAcquireAsync(Wait).AsTask();

        _time.Advance(Wait - TimeSpan.FromTicks(1));
        waiting.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromTicks(1));

        (await waiting.WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Wait_can_be_longer_than_the_maximum_timer_duration()
    {
        await using var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
        var waiting = _mutex.TryAcquireAsync(TimeSpan.FromDays(120)).AsTask();

        _time.Advance(TimeSpan.FromDays(119.9));
        waiting.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromDays(0.1));

        (await waiting.WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task A_waiter_in_the_middle_of_the_queue_may_leave()
    {
        using var cancellation = new CancellationTokenSource();
        var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
        var first = _mutex.AcquireAsync(Wait).AsTask();
        var second = _mutex.AcquireAsync(Wait, cancellation.Token).AsTask();
        var third = _mutex.AcquireAsync(Wait).AsTask();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => second.WithTestTimeout());

        await holder.DisposeAsync();
        await (await first.WithTestTimeout()).DisposeAsync();

        await using var lease = await third.WithTestTimeout();
    }

    [Fact]
    public async Task A_lock_that_was_handed_off_and_released_leaves_no_timer_behind()
    {
        var mutex = _locks.Mutex("order:42", new LeaseOptions { MaxHold = TimeSpan.FromMinutes(1) });
        var holder = await mutex.AcquireAsync(TimeSpan.Zero);
        var waiting = mutex.AcquireAsync(Wait).AsTask();
        _time.ArmedTimers.ShouldBe(2); // The holder's MaxHold and the waiter's timeout.

        await holder.DisposeAsync();
        await (await waiting.WithTestTimeout()).DisposeAsync();

        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public async Task Name_of_a_released_lock_is_garbage_collected()
    {
        var releasedNames = await AcquireAndReleaseAsync();

        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();

        releasedNames.ShouldAllBe(name => !name.IsAlive);

        async Task<List<WeakReference>> AcquireAndReleaseAsync()
        {
            var names = new List<WeakReference>();
            for (var number = 0; number < 1000; number++)
            {
                var name = LockName.Format($"order:{number}");
                names.Add(new WeakReference(name));
                await using var lease = await _locks.Mutex(name).AcquireAsync(TimeSpan.Zero);
            }

            return names;
        }
    }

    [Fact]
    public async Task Ten_thousand_waiters_are_served_without_deepening_the_stack()
    {
        var served = 0;
        var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
        var waiters = Enumerable.Range(0, 10_000).Select(_ => AcquireAndReleaseAsync()).ToArray();

        await holder.DisposeAsync();
        await Task.WhenAll(waiters).WithTestTimeout();

        served.ShouldBe(10_000);

        async Task AcquireAndReleaseAsync()
        {
            await using var lease = await _mutex.AcquireAsync(Timeout.InfiniteTimeSpan);
            served++;
        }
    }

    [Fact]
    public async Task Timeout_that_races_with_a_handoff_never_leaks_the_lock()
    {
        for (var round = 0; round < 500; round++)
        {
            var holder = await _mutex.AcquireAsync(TimeSpan.Zero);
            var waiting = _mutex.TryAcquireAsync(Wait).AsTask();

            await Task.WhenAll(Task.Run(() => _time.Advance(Wait)), Task.Run(() => holder.DisposeAsync().AsTask())).WithTestTimeout();

            if (await waiting.WithTestTimeout() is { } lease)
                (await lease.ReleaseAsync()).ShouldBeTrue();

            // Whichever side won, the lock must be free now.
            var next = await _mutex.AcquireAsync(TimeSpan.Zero);
            (await next.ReleaseAsync()).ShouldBeTrue();
        }
    }
}
