using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

public abstract partial class AllOfContract<TFixture>
{
    private static readonly TimeSpan ShortMaxHold = TimeSpan.FromSeconds(1);

    private IDistributedLock ShortLivedLock => Locks.Mutex("a", new LeaseOptions { MaxHold = ShortMaxHold });

    [TimedFact]
    public async Task AllOf_that_loses_a_lock_during_its_wait_acquires_all_locks_again()
    {
        var (waiting, newHolder) = await LoseFirstLockDuringWaitAsync(() => Locks.AllOf(ShortLivedLock, Locks.Mutex("b")).AcquireAsync(LongWait));

        // The caller waits for "a" again, and holds no later lock in the meantime.
        await Provider.ShouldBeFreeAsync(["b"]);
        waiting.IsCompleted.ShouldBeFalse();
        await newHolder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.ThrowIfLost();
        lease.Parts[0].FencingToken.ShouldBeGreaterThan(newHolder.FencingToken);
    }

    [TimedFact]
    public async Task AllOf_reports_a_conflict_if_it_cannot_acquire_a_lost_lock_again_within_its_wait()
    {
        var wait = 4 * ShortMaxHold;
        var (waiting, newHolder) = await LoseFirstLockDuringWaitAsync(() => Locks.AllOf(ShortLivedLock, Locks.Mutex("b")).AcquireAsync(wait));
        await Eventually.BecomesTrueAsync(() => Provider.HasWaiterAsync("a"), "the caller waits for the lost lock again");

        await Provider.PassAsync(wait - ShortMaxHold);

        var conflict = await Should.ThrowAsync<LockConflictException>(waiting.WithTestTimeout());
        conflict.Name.ShouldBe(new LockName("a"));
        conflict.Message.ShouldContain("waited 4 s");
        newHolder.ThrowIfLost();
        await Provider.ShouldBeFreeAsync(["b"]);
    }

    [TimedFact]
    public async Task AllOf_throws_if_a_shared_lock_is_lost_during_its_wait()
    {
        var sharedLock = Locks.Mutex("a", new LeaseOptions { ShareHeld = true });
        var hasStarted = false;

        var (running, _) = await LoseFirstLockDuringWaitAsync(() => new ValueTask<bool>(ShortLivedLock.RunAsync(LongWait, async (_, _) =>
        {
            await using var lease = await Locks.AllOf(sharedLock, Locks.Mutex("b")).AcquireAsync(LongWait, CancellationToken.None);
            hasStarted = true;
            return true;
        })));

        (await Should.ThrowAsync<LockLostException>(running.WithTestTimeout())).Name.ShouldBe(new LockName("a"));
        hasStarted.ShouldBeFalse();
        await Provider.ShouldBeFreeAsync(["b"]);
    }

    [TimedFact]
    public async Task RunAsync_reports_the_name_of_the_lost_lock_if_the_loss_cancels_the_work()
    {
        var running = Locks.AllOf(Locks.Mutex("b"), ShortLivedLock).RunAsync(async (_, cancellationToken) =>
        {
            await Provider.PassAsync(ShortMaxHold);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        });

        var lost = await Should.ThrowAsync<LockLostException>(running.WithTestTimeout());
        lost.Name.ShouldBe(new LockName("a"));
        lost.Message.ShouldContain("'a'");
    }

    /// <summary>Lets a request lose "a" to a new holder while it waits for "b", and then passes "b" to it.</summary>
    private async Task<(Task<TResult> Request, ILockLease NewHolder)> LoseFirstLockDuringWaitAsync<TResult>(Func<ValueTask<TResult>> start)
    {
        var blocker = await HoldingFlow.StartAsync(() => OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero));
        var request = Task.Run(() => start().AsTask());
        await Eventually.BecomesTrueAsync(() => Provider.HasWaiterAsync("b"), "the request waits for its second lock");

        await Provider.PassAsync(ShortMaxHold);
        var newHolder = await OtherLocks.Mutex("a").AcquireAsync(LongWait).WithTestTimeout();
        await blocker.Lease.DisposeAsync();
        return (request, newHolder);
    }
}
