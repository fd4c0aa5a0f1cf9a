using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class FailTests : IAsyncDisposable
{
    private readonly TestLocks _locks = new(new FakeTimeProvider());

    public static TheoryData<Kind> AllKinds => Kinds.All;

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Fail_makes_an_acquire_throw_LockUnavailableException(Kind kind)
    {
        using (_locks.Fail("order:42"))
        {
            (await Should.ThrowAsync<LockUnavailableException>(() => _locks.CreateOrderLock(kind).TryAcquireAsync().AsTask())).Name.Value.ShouldBe("order:42");
            await Should.ThrowAsync<LockUnavailableException>(() => _locks.CreateOrderLock(kind).AcquireAsync(Timeout.InfiniteTimeSpan).WithTestTimeout());
        }

        (await _locks.CreateOrderLock(kind).TryAcquireAsync()).ShouldNotBeNull();
        _locks.History.Take(2).ShouldAllBe(lockEvent => lockEvent.Kind == LockEventKind.Unavailable && lockEvent.Name == "order:42");
    }

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Fail_makes_a_release_throw_and_releases_the_lock_after_the_outage(Kind kind)
    {
        var lease = await _locks.CreateOrderLock(kind).AcquireAsync(TimeSpan.Zero);
        using (_locks.Fail())
        {
            await Should.ThrowAsync<LockUnavailableException>(() => lease.ReleaseAsync().AsTask());
            await lease.DisposeAsync();
        }

        (await _locks.AllOf(GetConflictingLocks(kind)).TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Fail_leaves_a_held_lock_held()
    {
        await using var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        using (_locks.Fail())
            lease.ThrowIfLost();

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
        _locks.Held.ShouldBe([new LockName("order:42")]);
    }

    [Fact]
    public async Task Fail_makes_an_upgrade_or_downgrade_throw_and_keeps_the_lease()
    {
        var reader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        using (_locks.Fail("catalog"))
            await Should.ThrowAsync<LockUnavailableException>(() => reader.TryUpgradeAsync(TimeSpan.Zero).AsTask());
        reader.ThrowIfLost();
        var writer = await reader.UpgradeAsync(TimeSpan.Zero);
        using (_locks.Fail("catalog"))
            await Should.ThrowAsync<LockUnavailableException>(() => writer.DowngradeAsync().AsTask());

        (await writer.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Fail_for_one_lock_does_not_affect_other_locks()
    {
        using var outage = _locks.Fail("order:42");

        (await _locks.Mutex("order:43").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Disposing_one_outage_twice_does_not_end_another_outage()
    {
        using var totalOutage = _locks.Fail();
        var singleOutage = _locks.Fail("order:42");

        singleOutage.Dispose();
        singleOutage.Dispose();

        await Should.ThrowAsync<LockUnavailableException>(() => _locks.Mutex("order:42").TryAcquireAsync().AsTask());
    }

    private IDistributedLock[] GetConflictingLocks(Kind kind) => kind switch
    {
        Kind.Reader => [_locks.WriteLock("order:42")],
        Kind.Semaphore => [_locks.Semaphore("order:42", permits: 1)],
        _ => [_locks.CreateOrderLock(kind)],
    };
}
