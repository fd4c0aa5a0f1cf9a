using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>With the default options, a cycle has time to end by itself.</summary>
public abstract class LateVictimContract<TFixture>(TFixture fixture) : DeadlockSteps(fixture, new DeadlockOptions()), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task A_flow_whose_lease_is_released_during_its_wait_is_no_victim()
    {
        var (passing, other) = (await HoldAsync(Locks.Mutex("a")), await HoldAsync(OtherLocks.Mutex("b")));
        Task<LockDeadlockException?>[] waits = [FinishAsync(passing, Locks.Mutex("b")), FinishAsync(other, OtherLocks.Mutex("a"))];
        await PassUntilFoundAsync();

        // By a task that got the lease, or by the flow itself if it has not awaited its request.
        await passing.Lease.DisposeAsync();

        (await VictimsAsync(waits)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_reader_behind_a_writer_that_gives_up_is_no_victim()
    {
        using var givesUp = new CancellationTokenSource();
        var (reading, other) = (await HoldAsync(Locks.ReadLock("catalog")), await HoldAsync(OtherLocks.Mutex("a")));
        var writer = Locks.WriteLock("catalog").TryRunAsync(LongWait, (_, _) => Task.CompletedTask, givesUp.Token);
        await PassUntilAsync(async () => await Administration.FindAsync("catalog") is { Waiters: 1 }, "the writer waits");
        Task<LockDeadlockException?>[] waits = [FinishAsync(reading, Locks.Mutex("a")), FinishAsync(other, OtherLocks.ReadLock("catalog"))];
        await PassUntilFoundAsync();

        await givesUp.CancelAsync();

        (await VictimsAsync(waits)).ShouldBeEmpty();
        await Should.ThrowAsync<OperationCanceledException>(writer);
    }

    [Fact]
    public async Task A_caller_that_tries_and_backs_off_lets_the_other_one_finish()
    {
        var (trying, other) = (await HoldAsync(Locks.Mutex("a")), await HoldAsync(OtherLocks.Mutex("b")));
        var attempt = trying.Start(() => Locks.Mutex("b").TryAcquireAsync(TimeSpan.FromSeconds(3)));
        await PassSeveralSearchesAsync();
        var younger = FinishAsync(other, OtherLocks.Mutex("a"));

        (await PassUntilAsync(attempt)).ShouldBeNull();

        await trying.DisposeAsync();
        (await VictimsAsync(younger)).ShouldBeEmpty();
    }

    [Fact]
    public async Task The_victim_of_a_real_deadlock_is_the_wait_that_would_time_out_first()
    {
        var (first, second) = (await HoldAsync(Locks.Mutex("a")), await HoldAsync(OtherLocks.Mutex("b")));

        var victims = await VictimsAsync(FinishAsync(first, Locks.Mutex("b"), TimeSpan.FromSeconds(10)), FinishAsync(second, OtherLocks.Mutex("a")));

        var victim = victims.ShouldHaveSingleItem().Cycle[0];
        victim.Name.Value.ShouldBe("b");
        victim.Waited.ShouldBeGreaterThan(TimeSpan.FromSeconds(3));
    }

    [Fact]
    public Task The_documented_retry_loop_finishes_ten_opposing_transfers() => TenOpposingTransfersShouldFinishAsync();

    private async Task PassUntilFoundAsync()
    {
        await ListedAsync(2);
        await PassSeveralSearchesAsync();
    }
}
