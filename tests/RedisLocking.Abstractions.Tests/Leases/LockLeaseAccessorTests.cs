using NSubstitute;

namespace RedisLocking.Abstractions.Tests.Leases;

[Tier.Unit]
public sealed class LockLeaseAccessorTests
{
    private readonly LockLeaseAccessor _accessor = new();
    private readonly ILockLease _outer = CreateLease("order:1");
    private readonly ILockLease _inner = CreateLease("stock:7");

    [Fact]
    public void Accessor_has_no_lease_outside_a_scope()
    {
        _accessor.Lease.ShouldBeNull();
        _accessor.Find("order:1").ShouldBeNull();
    }

    [Fact]
    public async Task Accessor_returns_the_innermost_lease_in_nested_calls()
    {
        using (_accessor.Enter(_outer))
        {
            using (_accessor.Enter(_inner))
                await Task.Run(() => _accessor.Lease.ShouldBeSameAs(_inner));
            _accessor.Lease.ShouldBeSameAs(_outer);
        }

        _accessor.Lease.ShouldBeNull();
    }

    [Fact]
    public void Find_returns_any_lease_of_the_async_flow_by_name()
    {
        using var outer = _accessor.Enter(_outer);
        using var inner = _accessor.Enter(_inner);

        _accessor.Find("order:1").ShouldBeSameAs(_outer);
        _accessor.Find("stock:7").ShouldBeSameAs(_inner);
        _accessor.Find("Order:1").ShouldBeNull();
    }

    [Fact]
    public void Find_returns_the_individual_lease_for_each_part_of_a_multi_lock_lease()
    {
        var multiLockLease = CreateLease("order:1");
        using var entered = _accessor.Enter(multiLockLease, _outer, _inner);

        _accessor.Lease.ShouldBeSameAs(multiLockLease);
        _accessor.Find("order:1").ShouldBeSameAs(_outer);
        _accessor.Find("stock:7").ShouldBeSameAs(_inner);
    }

    [Fact]
    public async Task Concurrent_async_flows_have_separate_leases()
    {
        var bothEntered = new Barrier(2);

        await Task.WhenAll(Task.Run(() => Run(_outer)), Task.Run(() => Run(_inner)));

        void Run(ILockLease lease)
        {
            using var entered = _accessor.Enter(lease);
            bothEntered.SignalAndWait(TimeSpan.FromSeconds(30)).ShouldBeTrue();
            _accessor.Lease.ShouldBeSameAs(lease);
        }
    }

    [Fact]
    public async Task Work_that_outlives_a_scope_sees_the_enclosing_lease()
    {
        var handlerCompleted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<(ILockLease? CurrentLease, ILockLease? InnerLease)> backgroundWork;
        using (_accessor.Enter(_outer))
        {
            using (_accessor.Enter(_inner))
                backgroundWork = ReadLaterAsync();
            handlerCompleted.SetResult();

            var (currentLease, innerLease) = await backgroundWork;
            currentLease.ShouldBe(_outer);
            innerLease.ShouldBeNull();
        }

        async Task<(ILockLease? CurrentLease, ILockLease? InnerLease)> ReadLaterAsync()
        {
            _accessor.Lease.ShouldBeSameAs(_inner);
            await handlerCompleted.Task;
            return (_accessor.Lease, _accessor.Find("stock:7"));
        }
    }

    [Fact]
    public async Task Scope_entered_in_an_async_method_is_not_visible_to_its_caller()
    {
        await EnterWithoutDisposingAsync();

        _accessor.Lease.ShouldBeNull();

        async Task EnterWithoutDisposingAsync()
        {
            _ = _accessor.Enter(_outer);
            await Task.Yield();
            _accessor.Lease.ShouldBeSameAs(_outer);
        }
    }

    // Two adapters might each create an accessor, but they share the same async flow.
    [Fact]
    public void All_accessor_instances_return_the_same_lease()
    {
        using var entered = _accessor.Enter(_outer);

        new LockLeaseAccessor().Lease.ShouldBeSameAs(_outer);
    }

    [Fact]
    public void Disposing_a_scope_twice_has_no_effect()
    {
        using var outer = _accessor.Enter(_outer);
        var inner = _accessor.Enter(_inner);

        inner.Dispose();
        inner.Dispose();

        _accessor.Lease.ShouldBeSameAs(_outer);
    }

    private static ILockLease CreateLease(LockName name)
    {
        var lease = Substitute.For<ILockLease>();
        lease.Name.Returns(name);
        return lease;
    }
}
