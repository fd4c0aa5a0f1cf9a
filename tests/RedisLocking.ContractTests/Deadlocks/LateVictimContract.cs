using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Verifies that with the default options, a cycle is given time to resolve without a victim.</summary>
public abstract class LateVictimContract<TFixture>(TFixture fixture) : DeadlockContractBase(fixture, new DeadlockOptions()), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [TimedFact]
    public async Task Flow_whose_lease_is_released_during_its_wait_is_not_a_victim()
    {
        var passing = await HoldAsync(Locks.Mutex("a"));
        var other = await HoldAsync(OtherLocks.Mutex("b"));
        Task<LockDeadlockException?>[] waits = [WaitAndReleaseAsync(passing, Locks.Mutex("b")), WaitAndReleaseAsync(other, OtherLocks.Mutex("a"))];
        await AdvanceUntilCycleIsDetectedAsync();

        // Simulate a release by a task that received the lease, or by the flow itself if it hasn't awaited its request.
        await passing.Lease.DisposeAsync();

        (await GetVictimsAsync(waits)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Reader_behind_a_writer_that_cancels_is_not_a_victim()
    {
        using var writerCancellation = new CancellationTokenSource();
        var reading = await HoldAsync(Locks.ReadLock("catalog"));
        var other = await HoldAsync(OtherLocks.Mutex("a"));
        var writer = Locks.WriteLock("catalog").TryRunAsync(LongWait, (_, _) => Task.CompletedTask, writerCancellation.Token);
        await AdvanceUntilAsync(async () => await Administration.FindAsync("catalog") is { Waiters: 1 }, "the writer waits");
        Task<LockDeadlockException?>[] waits = [WaitAndReleaseAsync(reading, Locks.Mutex("a")), WaitAndReleaseAsync(other, OtherLocks.ReadLock("catalog"))];
        await AdvanceUntilCycleIsDetectedAsync();

        await writerCancellation.CancelAsync();

        (await GetVictimsAsync(waits)).ShouldBeEmpty();
        await Should.ThrowAsync<OperationCanceledException>(writer);
    }

    [TimedFact]
    public async Task A_caller_that_tries_and_backs_off_lets_the_other_one_finish()
    {
        var trying = await HoldAsync(Locks.Mutex("a"));
        var other = await HoldAsync(OtherLocks.Mutex("b"));
        var attempt = trying.Start(() => Locks.Mutex("b").TryAcquireAsync(TimeSpan.FromSeconds(3)));
        await AdvanceDetectionIntervalsAsync();
        var younger = WaitAndReleaseAsync(other, OtherLocks.Mutex("a"));

        (await AdvanceUntilAsync(attempt)).ShouldBeNull();

        await trying.DisposeAsync();
        (await GetVictimsAsync(younger)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task The_victim_of_a_real_deadlock_is_the_wait_that_would_time_out_first()
    {
        var first = await HoldAsync(Locks.Mutex("a"));
        var second = await HoldAsync(OtherLocks.Mutex("b"));

        var victims = await GetVictimsAsync(
            WaitAndReleaseAsync(first, Locks.Mutex("b"), TimeSpan.FromSeconds(10)), WaitAndReleaseAsync(second, OtherLocks.Mutex("a")));

        var victim = victims.ShouldHaveSingleItem().Cycle[0];
        victim.Name.Value.ShouldBe("b");
        victim.Waited.ShouldBeGreaterThan(TimeSpan.FromSeconds(3));
    }

    [TimedFact]
    [Tier.System]
    public Task The_documented_retry_loop_finishes_ten_opposing_transfers() => TenOpposingTransfersShouldFinishAsync();

    [TimedTheory]
    [InlineData("a")]
    [InlineData("c")]
    [InlineData("a", "free")]
    public async Task Wait_that_times_out_behind_a_cycle_reports_that_cycle(params string[] names)
    {
        var first = await HoldAsync(Locks.Mutex("a"));
        var second = await HoldAsync(Locks.Mutex("b"));
        var behind = await HoldAsync(Locks.Mutex("c"));
        Task<LockDeadlockException?>[] waits =
            [WaitAndReleaseAsync(first, Locks.Mutex("b")), WaitAndReleaseAsync(second, Locks.Mutex("a")), WaitAndReleaseAsync(behind, Locks.Mutex("b"))];
        await WaitUntilListedAsync(3);

        var waiting = OtherLocks.AllOf([.. names.Select(name => OtherLocks.Mutex(name))]).AcquireAsync(TimeSpan.FromSeconds(3)).AsTask();

        var deadlock = await Should.ThrowAsync<LockDeadlockException>(AdvanceUntilAsync(waiting));
        deadlock.Name.Value.ShouldBe(names[0]);
        deadlock.IsVictim.ShouldBeFalse();
        deadlock.Cycle.Select(wait => wait.Name.Value).ShouldBe(["a", "b"], ignoreOrder: true);

        // Resolve the cycle before it gets a victim.
        await first.Lease.DisposeAsync();
        (await GetVictimsAsync(waits)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Wait_that_times_out_without_depending_on_a_cycle_gets_a_plain_conflict()
    {
        await using var busy = await HoldAsync(Locks.Semaphore("permits", 2));
        var first = await HoldAsync(Locks.AllOf(Locks.Mutex("a"), Locks.Semaphore("permits", 2)));
        var second = await HoldAsync(Locks.Mutex("b"));
        Task<LockDeadlockException?>[] waits = [WaitAndReleaseAsync(first, Locks.Mutex("b")), WaitAndReleaseAsync(second, Locks.Mutex("a"))];
        await WaitUntilListedAsync(2);

        // The holder of one permit is in the cycle, but the other holder could still release its permit.
        var waiting = OtherLocks.Semaphore("permits", 2).AcquireAsync(TimeSpan.FromSeconds(2)).AsTask();

        // LockDeadlockException derives from LockConflictException, so check the exact type.
        (await Should.ThrowAsync<LockConflictException>(AdvanceUntilAsync(waiting))).ShouldBeOfType<LockConflictException>();
        await first.Lease.DisposeAsync();
        (await GetVictimsAsync(waits)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Wait_that_times_out_before_the_victim_releases_its_lock_reports_the_cycle()
    {
        await using var first = await HoldAsync(Locks.Mutex("a"));
        await using var second = await HoldAsync(OtherLocks.Mutex("b"));
        var wait = TimeSpan.FromSeconds(4);
        Task<ILockLease>[] waits = [first.Start(() => Locks.Mutex("b").AcquireAsync(wait)), second.Start(() => OtherLocks.Mutex("a").AcquireAsync(wait))];

        var deadlocks = await AdvanceUntilAsync(Task.WhenAll(waits.Select(task => Should.ThrowAsync<LockDeadlockException>(task))));

        deadlocks.ShouldContain(deadlock => !deadlock.IsVictim);
    }

    [TimedTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retry_loop_of_the_second_release_finishes_two_transfers_in_each_direction(bool isInOneProcess)
    {
        // Hold both locks at first, so that the transfers start together.
        var initialHolder = await HoldAsync(Locks.AllOf("a", "b"));
        var reverseLocks = isInOneProcess ? Locks : OtherLocks;
        var holders = 0;
        var bothHold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var transfers = Task.WhenAll(
            TransferAsync(Locks, "a", "b"), TransferAsync(Locks, "a", "b"), TransferAsync(reverseLocks, "b", "a"), TransferAsync(reverseLocks, "b", "a"));
        await initialHolder.DisposeAsync();

        await AdvanceUntilAsync(() => Task.FromResult(transfers.IsCompleted), "the transfers have completed", within: TimeSpan.FromMinutes(2));
        await transfers;

        async Task TransferAsync(ILockProvider locks, string from, string to)
        {
            // This is the shortest wait whose victim fails a full second before its timeout.
            var wait = TimeSpan.FromSeconds(10);
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    await using var first = await locks.Mutex(from).AcquireAsync(wait);

                    // Force a deadlock: the first two holders wait for each other before they request their second lock.
                    var holderCount = Interlocked.Increment(ref holders);
                    if (holderCount == 2)
                        bothHold.SetResult();
                    await bothHold.Task;
                    await using var second = await locks.Mutex(to).AcquireAsync(wait);
                    return;
                }
                catch (LockDeadlockException) when (attempt < 3)
                {
                    // The first lock has been released, so the other transfer can proceed. Retry.
                }
            }
        }
    }

    private async Task AdvanceUntilCycleIsDetectedAsync()
    {
        await WaitUntilListedAsync(2);
        await AdvanceDetectionIntervalsAsync();
    }
}
