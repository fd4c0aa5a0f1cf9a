using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class HoldTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly TestLocks _locks;

    public HoldTests() => _locks = new TestLocks(_time);

    public static TheoryData<Kind> AllKinds => Kinds.All;

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Hold_causes_a_conflict_until_it_is_disposed(Kind kind)
    {
        using (_locks.Hold("order:42"))
        {
            (await _locks.CreateOrderLock(kind).TryAcquireAsync()).ShouldBeNull();
            var conflict = await Should.ThrowAsync<LockConflictException>(() => _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.Zero).AsTask());
            conflict.Name.Value.ShouldBe("order:42");
            conflict.RetryAfter.ShouldBe(TimeSpan.FromSeconds(1));
        }

        (await _locks.CreateOrderLock(kind).TryAcquireAsync()).ShouldNotBeNull();
        _locks.History.Take(2).ShouldAllBe(lockEvent => lockEvent.Kind == LockEventKind.Refused && lockEvent.Name == "order:42" && lockEvent.Token == null);
    }

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Waiter_acquires_the_lock_when_Hold_is_disposed(Kind kind)
    {
        var otherHolder = _locks.Hold("order:42");
        var waiting = _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.FromSeconds(5)).WithTestTimeout();
        _time.Advance(TimeSpan.FromSeconds(4));
        waiting.IsCompleted.ShouldBeFalse();

        otherHolder.Dispose();

        var lease = await waiting;
        (await lease.ReleaseAsync()).ShouldBeTrue();
        _locks.History.ShouldNotContain(lockEvent => lockEvent.Kind == LockEventKind.Refused);
    }

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Wait_that_expires_during_Hold_gets_a_conflict(Kind kind)
    {
        using var otherHolder = _locks.Hold("order:42");
        var waiting = _locks.CreateOrderLock(kind).TryAcquireAsync(TimeSpan.FromSeconds(5)).WithTestTimeout();

        _time.Advance(TimeSpan.FromSeconds(5));

        (await waiting).ShouldBeNull();
        _locks.History.Where(lockEvent => lockEvent.Name == "order:42").ShouldHaveSingleItem().Kind.ShouldBe(LockEventKind.Refused);
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Waiters_are_served_in_arrival_order_after_Hold_is_disposed()
    {
        var otherHolder = _locks.Hold("order:42");
        var waiters = Enumerable.Range(0, 5).Select(_ => _locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).WithTestTimeout()).ToList();

        otherHolder.Dispose();

        foreach (var waiter in waiters)
        {
            var lease = await waiter;

            // Only this waiter and those that arrived before it have acquired the lock.
            waiters.Count(other => other.IsCompleted).ShouldBe(waiters.IndexOf(waiter) + 1);
            await lease.ReleaseAsync();
        }
    }

    [Fact]
    public async Task Hold_on_a_lock_that_is_already_held_applies_from_the_next_request()
    {
        var first = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        using var otherHolder = _locks.Hold("order:42");

        (await first.ReleaseAsync()).ShouldBeTrue();

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Hold_without_a_name_applies_to_every_lock()
    {
        using var otherHolder = _locks.Hold();

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
        (await _locks.Semaphore("smtp", permits: 5).TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Hold_for_one_lock_does_not_affect_other_locks()
    {
        using var otherHolder = _locks.Hold("order:42");

        (await _locks.Mutex("order:43").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Hold_blocks_an_upgrade_like_another_reader()
    {
        var reader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        using (_locks.Hold("catalog"))
            (await reader.TryUpgradeAsync(TimeSpan.Zero)).ShouldBeNull();

        (await reader.TryUpgradeAsync(TimeSpan.Zero)).ShouldNotBeNull();

        _locks.History.Select(lockEvent => lockEvent.Kind)
            .ShouldBe([LockEventKind.Acquired, LockEventKind.Refused, LockEventKind.Released, LockEventKind.Acquired]);
    }

    [Fact]
    public async Task Token_after_a_Hold_is_greater_than_the_previous_token()
    {
        var before = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await before.ReleaseAsync();
        using (_locks.Hold("order:42"))
            (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();

        var after = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        after.FencingToken.ShouldBeGreaterThan(before.FencingToken);
    }
}
