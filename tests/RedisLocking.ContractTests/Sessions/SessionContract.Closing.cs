using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Sessions;

public abstract partial class SessionContract<TFixture>
{
    [Fact]
    public async Task Closing_a_session_releases_every_lease_and_notifies_its_holder()
    {
        var session = await OpenAsync();
        var leases = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(number => session.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();
        var lost = leases[0].Lost;

        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();

        await Eventually.BecomesTrueAsync(() => lost.IsCancellationRequested, "the holder is notified");
        foreach (var lease in leases)
        {
            lease.Lost.IsCancellationRequested.ShouldBeTrue();
            Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("session was closed");
            await lease.DisposeAsync();
        }

        for (var number = 0; number < leases.Length; number++)
        {
            await using var next = await OtherLocks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            next.FencingToken.ShouldBeGreaterThan(leases[number].FencingToken);
        }

        session.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Release_returns_false_after_closing_the_session_released_the_lock()
    {
        var session = await OpenAsync();
        var releasedInTime = await session.Mutex("order:1").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var stillInUse = await session.Mutex("order:2").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await releasedInTime.DisposeAsync();

        await session.CloseAsync().WithTestTimeout();

        await using var next = await OtherLocks.Mutex("order:2").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // A repeated release returns the same result as the first one.
        (await stillInUse.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        (await stillInUse.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        (await releasedInTime.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await next.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [TimedFact]
    public async Task Closing_a_session_hands_off_its_locks_to_waiters()
    {
        var session = await OpenAsync();
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);

        await session.DisposeAsync();

        (await waiting.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [TimedFact]
    public async Task Closing_a_session_fails_only_its_own_waiters()
    {
        await using var holder = await OtherLocks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var session = await OpenAsync();
        var first = session.Mutex("order:42").AcquireAsync(LongWait).AsTask();

        // Let each caller start to wait before the next step.
        await Provider.PassAsync(ShortWait);
        var second = Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);

        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();

        await Should.ThrowAsync<ObjectDisposedException>(() => first.WithTestTimeout());
        second.IsCompleted.ShouldBeFalse();
        await holder.DisposeAsync();
        await using var next = await second.WithTestTimeout();
    }

    [Fact]
    public async Task Closing_a_session_is_idempotent_and_a_closed_session_rejects_acquisitions()
    {
        var session = await OpenAsync();
        var mutex = session.Mutex("order:42");

        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();
        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();
        await session.DisposeAsync();

        Should.Throw<ObjectDisposedException>(() => session.Mutex("order:42"));
        await Should.ThrowAsync<ObjectDisposedException>(async () => await mutex.TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<ObjectDisposedException>(async () => await mutex.AcquireAsync(LongWait).WithTestTimeout());
        (await OtherLocks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Closing_a_session_during_acquires_leaves_no_lock_held()
    {
        for (var round = 0; round < 20; round++)
        {
            var session = await OpenAsync();
            var names = Enumerable.Range(0, 50).Select(number => new LockName($"round:{round}:order:{number}")).ToArray();
            var acquires = names.Select(name => Task.Run(async () => await session.Mutex(name).AcquireAsync(LongWait))).ToArray();

            // Close the session after a different acquisition in each round, to vary how many are still in flight.
            await acquires[round].WithTestTimeout();

            (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();

            foreach (var acquire in acquires)
            {
                // WhenAny waits without throwing if the acquisition failed.
                await Task.WhenAny(acquire).WithTestTimeout();
                if (acquire.IsFaulted)
                    acquire.Exception!.InnerException.ShouldBeOfType<ObjectDisposedException>();
                else
                    Should.Throw<LockLostException>((await acquire).ThrowIfLost);
            }

            foreach (var name in names)
                await (await OtherLocks.Mutex(name).AcquireAsync(LongWait).WithTestTimeout()).DisposeAsync();
        }
    }

    [TimedFact]
    public async Task Disposing_the_provider_signals_Lost_on_its_sessions_and_fails_their_waiters()
    {
        var session = await OpenAsync();
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = session.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);

        var disposing = Provider.DisposeLocksAsync().AsTask();

        await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout());
        await Eventually.BecomesTrueAsync(() => session.Lost.IsCancellationRequested && lease.Lost.IsCancellationRequested, "the holder is notified");
        Should.Throw<ObjectDisposedException>(() => session.Mutex("order:43"));
        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();
        await disposing.WithTestTimeout();
        await Should.ThrowAsync<ObjectDisposedException>(async () => await Locks.OpenSessionAsync(LongTtl));
    }
}
