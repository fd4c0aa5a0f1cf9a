using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

public abstract partial class AllOfContract<TFixture>
{
    private static readonly string[] LockNames = ["a", "b", "c"];

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    public async Task AllOf_keeps_no_lock_when_one_is_held_and_the_conflict_identifies_it(string held)
    {
        await using var holder = await OtherLocks.Mutex(held).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Locks.AllOf("c", "a", "b").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        var conflict = await Should.ThrowAsync<LockConflictException>(() => Locks.AllOf("c", "a", "b").AcquireAsync(TimeSpan.Zero).WithTestTimeout());

        conflict.Name.ShouldBe(new LockName(held));
        conflict.RetryAfter.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(1));
        await Provider.ShouldBeFreeAsync(LockNames.Where(name => name != held));
    }

    [Fact]
    public async Task Exactly_one_of_two_concurrent_AllOf_callers_succeeds_without_a_wait()
    {
        for (var round = 0; round < 100; round++)
        {
            using var start = new Barrier(2);
            var leases = await Task.WhenAll(
                Task.Run(() => TryAcquireAllAsync(Locks, "a", "b", "c")),
                Task.Run(() => TryAcquireAllAsync(OtherLocks, "c", "b", "a"))).WithTestTimeout();

            await leases.OfType<ILockLease>().ShouldHaveSingleItem().DisposeAsync();

            Task<ILockLease?> TryAcquireAllAsync(ILockProvider locks, params string[] names)
            {
                var multiLock = locks.AllOf(Array.ConvertAll(names, name => new LockName(name)));
                start.SignalAndWait(TimeSpan.FromSeconds(30)).ShouldBeTrue();
                return multiLock.TryAcquireAsync().AsTask();
            }
        }
    }
}
