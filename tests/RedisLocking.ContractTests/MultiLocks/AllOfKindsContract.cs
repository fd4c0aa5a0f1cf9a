using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

/// <summary>Defines the contract of AllOf for locks of different kinds.</summary>
public abstract class AllOfKindsContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task AllOf_acquires_locks_of_all_kinds_together()
    {
        await using (await Locks.AllOf(Locks.ReadLock("catalog"), Locks.WriteLock("prices"), Locks.Semaphore("smtp", 2), Locks.Mutex("order:42"))
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout())
        {
            await using var reader = await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            await using var permit = await OtherLocks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            (await OtherLocks.ReadLock("prices").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            (await OtherLocks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            (await OtherLocks.Semaphore("smtp", 2).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        }

        await using var writer = await OtherLocks.AllOf(OtherLocks.WriteLock("catalog"), OtherLocks.WriteLock("prices"))
            .AcquireAsync(LongWait).WithTestTimeout();
    }

    [Fact]
    public async Task AllOf_keeps_no_lock_when_one_is_held_as_another_kind()
    {
        await using var holder = await OtherLocks.Semaphore("b", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var unavailable = await Should.ThrowAsync<LockUnavailableException>(() => Locks.AllOf("a", "b", "c").AcquireAsync(LongWait).WithTestTimeout());

        unavailable.Name.ShouldBe(new LockName("b"));
        await Provider.ShouldBeFreeAsync(["a", "c"]);
    }

    [Fact]
    public async Task AllOf_that_fails_partway_keeps_no_lock()
    {
        var holder = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.AllOf("c", "b", "a").AcquireAsync(LongWait).AsTask();
        await Provider.WaitUntilHeldAsync("a");

        // While AllOf holds "a" and waits for "b", another caller acquires "c" as a different kind of lock.
        await using var otherKind = await OtherLocks.Semaphore("c", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await holder.DisposeAsync();

        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Name.ShouldBe(new LockName("c"));
        await Provider.ShouldBeFreeAsync(["a", "b"]);
    }

    [Fact]
    public void AllOf_rejects_the_same_name_as_two_kinds() =>
        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.ReadLock("a"), Locks.WriteLock("a"))).Message.ShouldContain("Lock 'a' occurs twice");
}
