namespace RedisLocking.Optimistic.Tests.Guards;

[Tier.Unit]
public sealed class InMemoryDetachedGuardTests
{
    [Fact]
    public async Task Holder_of_a_detached_lease_passes_the_guard_until_another_caller_releases_the_lease()
    {
        await using var locks = new InMemoryLockProvider();
        var store = new InMemoryVersionedStore();
        var original = await locks.Mutex("order:1").AcquireAsync(TimeSpan.Zero);
        var handle = await original.DetachAsync(TimeSpan.FromHours(1));
        await using var holder = await locks.Attach(handle).HoldAsync();

        (await store.Txn().If(holder.IsHeld()).Then(Op.Put("a", 1)).CommitAsync()).Succeeded.ShouldBeTrue();
        await locks.Attach(handle).ReleaseAsync();

        (await store.Txn().If(holder.IsHeld()).Then(Op.Put("a", 2)).CommitAsync()).Succeeded.ShouldBeFalse();
        (await store.GetAsync<int>("a"))!.Value.ShouldBe(1);
    }
}
