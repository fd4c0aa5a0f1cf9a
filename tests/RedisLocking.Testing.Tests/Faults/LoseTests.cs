using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class LoseTests : IAsyncDisposable
{
    private readonly TestLocks _locks = new(new FakeTimeProvider());

    public static TheoryData<Kind> AllKinds => Kinds.All;

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Lose_signals_Lost_immediately_and_the_release_returns_false(Kind kind)
    {
        var lease = await _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;

        _locks.Lose("order:42");

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
        Should.Throw<LockLostException>(lease.ThrowIfLost)
            .Message.ShouldBe("The lease on lock 'order:42' is lost: the test revoked it. Another caller might hold the lock.");
        await lost.WaitForCancellationAsync(); // For multiple locks, a callback cancels a Lost token that was read earlier.
        (await lease.ReleaseAsync()).ShouldBeFalse();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lose_cancels_the_Lost_token_of_a_mutex_before_it_returns()
    {
        await using var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;

        _locks.Lose("order:42");

        lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Lose_hands_off_the_lock_to_a_waiter_with_a_greater_token()
    {
        var lostLease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = _locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).WithTestTimeout();

        _locks.Lose("order:42");

        var next = await waiting;
        next.FencingToken.ShouldBeGreaterThan(lostLease.FencingToken);
        (await lostLease.ReleaseAsync()).ShouldBeFalse();
        next.ThrowIfLost();
        _locks.History.Select(lockEvent => (lockEvent.Kind, lockEvent.Token)).ShouldBe(
            [(LockEventKind.Acquired, lostLease.FencingToken), (LockEventKind.Lost, lostLease.FencingToken), (LockEventKind.Acquired, next.FencingToken)]);
    }

    [Fact]
    public async Task Lose_revokes_every_permit_of_a_semaphore()
    {
        var first = await _locks.Semaphore("smtp", permits: 2).AcquireAsync(TimeSpan.Zero);
        var second = await _locks.Semaphore("smtp", permits: 2).AcquireAsync(TimeSpan.Zero);

        _locks.Lose("smtp");

        Should.Throw<LockLostException>(first.ThrowIfLost);
        Should.Throw<LockLostException>(second.ThrowIfLost);
    }

    [Fact]
    public async Task Lose_without_a_name_revokes_every_held_lock()
    {
        var order = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var reader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);

        _locks.Lose();

        Should.Throw<LockLostException>(order.ThrowIfLost);
        Should.Throw<LockLostException>(reader.ThrowIfLost);
    }

    [Fact]
    public async Task Lose_throws_for_a_lock_that_is_not_held_and_lists_the_held_locks()
    {
        Should.Throw<InvalidOperationException>(() => _locks.Lose("order:42"))
            .Message.ShouldBe("Lock 'order:42' is not held, so it cannot be lost. Held now: nothing.");
        Should.Throw<InvalidOperationException>(_locks.Lose).Message.ShouldBe("No lock is held, so none can be lost.");
        await using var lease = await _locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero);

        Should.Throw<InvalidOperationException>(() => _locks.Lose("order:42")).Message.ShouldEndWith("Held now: order:43.");
    }

    [Fact]
    public async Task Lose_cancels_the_work_of_RunAsync_and_makes_it_throw()
    {
        var running = _locks.Mutex("order:42").RunAsync((_, cancellationToken) =>
        {
            _locks.Lose("order:42");
            return Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        });

        await Should.ThrowAsync<LockLostException>(() => running.WithTestTimeout());
    }

    [Fact]
    public async Task Lose_fails_a_pending_upgrade()
    {
        var reader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        using var otherHolder = _locks.Hold("catalog");
        var upgrading = reader.TryUpgradeAsync(Timeout.InfiniteTimeSpan).WithTestTimeout();

        _locks.Lose("catalog");

        await Should.ThrowAsync<LockLostException>(() => upgrading);
    }

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task LoseWhenGranted_revokes_every_new_lease_until_it_is_disposed(Kind kind)
    {
        using (_locks.LoseWhenGranted("order:42"))
        {
            var lostLease = await _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.Zero);
            Should.Throw<LockLostException>(lostLease.ThrowIfLost);
            (await lostLease.ReleaseAsync()).ShouldBeFalse();
        }

        var laterLease = await _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.Zero);
        laterLease.ThrowIfLost();
    }

    [Fact]
    public async Task LoseWhenGranted_without_a_name_applies_to_every_lock()
    {
        using var loss = _locks.LoseWhenGranted();

        var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        Should.Throw<LockLostException>(lease.ThrowIfLost);
    }

    [Fact]
    public async Task Concurrent_release_and_Lose_have_one_outcome_and_leave_the_lock_free()
    {
        for (var round = 0; round < 200; round++)
        {
            var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
            var losing = Task.Run(() =>
            {
                try
                {
                    _locks.Lose();
                    return true;
                }
                catch (InvalidOperationException)
                {
                    return false; // The release won the race.
                }
            });

            var wasHeld = await lease.ReleaseAsync().WithTestTimeout();

            (await losing.WithTestTimeout()).ShouldBe(!wasHeld);
        }

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }
}
