using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Guards;

/// <summary>Tests transactions that are guarded by a lease.</summary>
public abstract class GuardContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private IDistributedLock Mutex => Tested.Locks.Mutex(Tested.LockName);

    [Fact]
    public async Task Guarded_write_succeeds_only_until_the_lease_is_released()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Store.Txn().If(lease.IsHeld()).Then(Op.Put("a", 1)).CommitAsync()).Succeeded.ShouldBeTrue();
        await lease.ReleaseAsync();

        (await Store.Txn().If(lease.IsHeld()).Then(Op.Put("a", 2)).CommitAsync()).Succeeded.ShouldBeFalse();
        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(1);
    }

    // On Redis, a local handoff reuses the stored lease ID, so that ID then represents a different lease.
    [Fact]
    public async Task Previous_holder_fails_the_guard_after_a_local_handoff()
    {
        var first = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Mutex.AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();
        await first.ReleaseAsync();
        await using var second = await waiting.WithTestTimeout();

        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 1)).CommitAsync()).Succeeded.ShouldBeFalse();
        (await Store.Txn().If(second.IsHeld()).Then(Op.Put("a", 2)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Only_the_next_holder_passes_the_guard_after_a_guarded_lease_is_released_to_a_waiter()
    {
        var first = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 1)).CommitAsync()).Succeeded.ShouldBeTrue();
        var waiting = Mutex.AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();
        await first.ReleaseAsync();
        await using var second = await waiting.WithTestTimeout();

        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 2)).CommitAsync()).Succeeded.ShouldBeFalse();
        (await Store.Txn().If(second.IsHeld(), Compare.Value("a").Equal(1)).Then(Op.Put("a", 3)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Lease_guard_works_in_a_nested_transaction()
    {
        await using var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var nested = Op.Txn([lease.IsHeld()], [Op.Put("a", 1)]);

        (await Store.Txn().Then(nested).CommitAsync()).Of(nested).Succeeded.ShouldBeTrue();
    }

    [Theory]
    [InlineData(LockMode.Read)]
    [InlineData(LockMode.Write)]
    public async Task Read_and_write_leases_pass_the_guard_while_they_are_held(LockMode mode)
    {
        var distributedLock = mode == LockMode.Read ? Tested.Locks.ReadLock(Tested.LockName) : Tested.Locks.WriteLock(Tested.LockName);
        var first = await distributedLock.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 1)).CommitAsync()).Succeeded.ShouldBeTrue();

        // A waiter changes how Redis stores the holder. If the holder is a reader, the failed read attempt shows that the writer is queued.
        var waiting = Tested.Locks.WriteLock(Tested.LockName).AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();
        (await Tested.Locks.ReadLock(Tested.LockName).TryAcquireAsync(TimeSpan.FromMilliseconds(50))).ShouldBeNull();
        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 2)).CommitAsync()).Succeeded.ShouldBeTrue();

        await first.ReleaseAsync();
        await using var second = await waiting.WithTestTimeout();
        (await Store.Txn().If(first.IsHeld()).Then(Op.Put("a", 3)).CommitAsync()).Succeeded.ShouldBeFalse();
        (await Store.Txn().If(second.IsHeld(), Compare.Value("a").Equal(2)).Then(Op.Put("a", 4)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Transaction_body_that_requires_a_lease_writes_only_while_it_is_held()
    {
        var lease = await Mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Store.RunAsync(async tx =>
        {
            tx.RequireHeld(lease);
            tx.Put("a", await tx.GetAsync<int>("a") + 1);
        });
        await Store.RunAsync(tx =>
        {
            tx.RequireHeld(lease);
            return Task.CompletedTask;
        });

        var lost = await Should.ThrowAsync<LockLostException>(() => Store.RunAsync(async tx =>
        {
            tx.RequireHeld(lease);
            tx.Put("a", await tx.GetAsync<int>("a") + 1);
            await lease.ReleaseAsync();
        }));

        lost.Name.ShouldBe(Tested.LockName);
        (await Store.GetValueAsync<int>("a")).ShouldBe(1);
    }

    [Fact]
    public async Task Unsupported_leases_are_rejected_as_guards()
    {
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.Txn().If(new UnsupportedLease().IsHeld()).Then(Op.Put("a", 1)).CommitAsync()))
            .Message.ShouldContain("UnsupportedLease");
        Should.Throw<ArgumentException>(() => new UnsupportedLease { Parts = [new UnsupportedLease(), new UnsupportedLease()] }.IsHeld())
            .Message.ShouldContain("represents 2 locks");
    }

    private sealed class UnsupportedLease : ILockLease
    {
        public LockName Name => "unsupported";

        public string LeaseId => "v1/unsupported/1/abc/1";

        public FencingToken FencingToken => new(1);

        public CancellationToken Lost => CancellationToken.None;

        public IReadOnlyList<ILockLease> Parts { get; init; } = [];

        public void ThrowIfLost()
        {
        }

        public ValueTask<bool> ReleaseAsync() => new(true);

        public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
