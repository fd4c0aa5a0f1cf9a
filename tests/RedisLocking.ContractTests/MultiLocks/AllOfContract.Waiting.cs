using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

public abstract partial class AllOfContract<TFixture>
{
    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public async Task AllOf_acquires_all_locks_regardless_of_the_order_in_which_they_become_free(string first, string last)
    {
        var early = await OtherLocks.Mutex(first).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var late = await OtherLocks.Mutex(last).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.AllOf("b", "a").AcquireAsync(LongWait).AsTask();

        await early.DisposeAsync();
        waiting.IsCompleted.ShouldBeFalse();
        await late.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
        lease.ThrowIfLost();
    }

    [TimedFact]
    public async Task AllOf_that_times_out_keeps_no_lock_and_the_conflict_identifies_the_held_one()
    {
        await using var holder = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.AllOf("c", "b", "a").AcquireAsync(ShortWait).AsTask();

        await Provider.PassAsync(ShortWait);

        var conflict = await Should.ThrowAsync<LockConflictException>(() => waiting.WithTestTimeout());
        conflict.Name.ShouldBe(new LockName("b"));
        conflict.Message.ShouldContain("waited 0.3 s");
        await Provider.ShouldBeFreeAsync(["a", "c"]);
    }

    [Fact]
    public async Task Canceled_AllOf_keeps_no_lock()
    {
        using var cancellation = new CancellationTokenSource();
        await using var holder = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.AllOf("c", "b", "a").TryAcquireAsync(LongWait, cancellation.Token).AsTask();
        await Provider.WaitUntilHeldAsync("a");

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        await Provider.ShouldBeFreeAsync(["a", "c"]);
    }

    [Fact]
    public async Task AllOf_callers_with_opposite_lock_orders_do_not_deadlock()
    {
        var holderCount = 0;
        string[][] orders = [["a", "b", "c"], ["c", "b", "a"], ["b", "c", "a"], ["c", "a"]];

        await Task.WhenAll(Enumerable.Range(0, 12).Select(worker => Task.Run(() => WorkAsync(worker)))).WithTestTimeout();

        async Task WorkAsync(int worker)
        {
            var locks = worker % 3 == 0 ? OtherLocks : Locks;
            var multiLock = locks.AllOf(Array.ConvertAll(orders[worker % orders.Length], name => new LockName(name)));
            for (var round = 0; round < 25; round++)
            {
                await using var lease = await multiLock.AcquireAsync(LongWait);
                Interlocked.Increment(ref holderCount).ShouldBe(1);
                await Task.Yield();
                Interlocked.Decrement(ref holderCount);
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task AllOf_with_a_canceled_token_acquires_nothing(int waitMilliseconds)
    {
        var canceled = new CancellationToken(canceled: true);

        await Should.ThrowAsync<OperationCanceledException>(
            () => Locks.AllOf("a", "b").TryAcquireAsync(TimeSpan.FromMilliseconds(waitMilliseconds), canceled).WithTestTimeout());

        await Provider.ShouldBeFreeAsync(["a", "b"]);
    }
}
