using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Flows;

/// <summary>Tests the rules that reject a request because of the locks that its async flow has acquired.</summary>
public abstract class FlowRulesContract<TFixture>(TFixture fixture)
    : ProviderContract(fixture, new DeadlockOptions { Recursion = LockRuleAction.Refuse, Order = ["user:", "order:", "user:archive:"] }),
        IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Flow_cannot_reacquire_its_lock_until_it_releases_it()
    {
        var lease = await Locks.Mutex("a").AcquireAsync(LongWait);
        await using var later = await Locks.Mutex("b").AcquireAsync(LongWait);

        await Should.ThrowAsync<LockHeldByFlowException>(() => Locks.Mutex("a").AcquireAsync(LongWait).WithTestTimeout());
        await Should.ThrowAsync<LockHeldByFlowException>(() => Locks.AllOf("c", "a").TryAcquireAsync().WithTestTimeout());

        await lease.DisposeAsync();
        await using var again = await Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
    }

    [Fact]
    public async Task Sibling_tasks_do_not_inherit_the_locks_of_each_other()
    {
        await using var outer = await Locks.Mutex("a").AcquireAsync(LongWait);
        await using var sibling = await HoldingFlow.StartAsync(() => Locks.Mutex("b").AcquireAsync(LongWait));

        (await Task.Run(() => Locks.Mutex("b").TryAcquireAsync().AsTask())).ShouldBeNull();
    }

    [Fact]
    public async Task Flow_tracks_its_first_63_leases_and_the_latest_one()
    {
        for (var index = 0; index <= 64; index++)
            await Locks.Mutex($"lock:{index}").AcquireAsync(TimeSpan.Zero);

        foreach (var index in new[] { 0, 62, 64 })
            await Should.ThrowAsync<LockHeldByFlowException>(() => Locks.Mutex($"lock:{index}").TryAcquireAsync().WithTestTimeout());

        // An untracked lease isn't recognized, so requesting its lock is an ordinary conflict.
        (await Locks.Mutex("lock:63").TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Released_leases_do_not_displace_a_held_lease_from_the_flow()
    {
        await using var outer = await Locks.Mutex("a").AcquireAsync(LongWait);
        var previous = await Locks.Mutex("b").AcquireAsync(LongWait);
        for (var index = 0; index < 100; index++)
        {
            // Release each lease only after the next one is acquired, so that it's no longer the flow's latest lease.
            await using var released = previous;
            previous = await Locks.Mutex($"lock:{index}").AcquireAsync(TimeSpan.Zero);
        }

        await Should.ThrowAsync<LockHeldByFlowException>(() => Locks.Mutex("a").TryAcquireAsync().WithTestTimeout());
    }

    [Theory]
    [InlineData("user:9", "order:1")]
    [InlineData("order:1", "order:2")]
    [InlineData("order:1", "user:archive:1")]
    [InlineData("order:1", "audit")]
    [InlineData("Bar", "Foo")]
    public async Task Waiting_for_locks_out_of_order_is_rejected(string first, string second)
    {
        // Waiting in the configured order is allowed.
        await using (await Locks.Mutex(first).AcquireAsync(LongWait))
            await Locks.Mutex(second).RunAsync(LongWait, (_, _) => Task.CompletedTask);
        await using var held = await Locks.Mutex(second).AcquireAsync(LongWait);

        var exception = await Should.ThrowAsync<LockOrderException>(() => Locks.Mutex(first).AcquireAsync(LongWait).WithTestTimeout());

        exception.Name.Value.ShouldBe(first);
        exception.Held.Value.ShouldBe(second);
        await using var withoutWait = (await Locks.Mutex(first).TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task AllOf_is_rejected_when_its_name_order_violates_the_lock_order()
    {
        await Should.ThrowAsync<LockOrderException>(() => Locks.AllOf("user:1", "order:1").AcquireAsync(LongWait).WithTestTimeout());
        await using var both = await Locks.AllOf("order:2", "order:1").AcquireAsync(LongWait);
    }
}
