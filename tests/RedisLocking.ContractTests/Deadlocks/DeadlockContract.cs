using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Verifies that a cycle of mutexes has exactly one victim, and that no other wait fails.</summary>
public abstract class DeadlockContract<TFixture>(TFixture fixture) : DeadlockContractBase(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [TimedTheory]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    [InlineData(7, 2)]
    public async Task Cycle_whose_waits_start_together_has_one_victim(int length, int providers)
    {
        ILockProvider GetProvider(int flow) => flow % providers == 0 ? Locks : OtherLocks;
        var flows = await Task.WhenAll(Enumerable.Range(0, length).Select(index => HoldAsync(GetProvider(index).Mutex($"lock:{index}"))));

        Task<LockDeadlockException?> WaitForNextLockAsync(HoldingFlow<ILockLease> flow, int index) =>
            WaitAndReleaseAsync(flow, GetProvider(index).Mutex($"lock:{(index + 1) % length}"));

        var victims = await GetVictimsAsync([.. flows.Select(WaitForNextLockAsync)]);

        var cycle = victims.ShouldHaveSingleItem().Cycle;
        cycle.Count.ShouldBe(length);
        for (var index = 0; index < length; index++)
            cycle[(index + 1) % length].Holds.ShouldBe([cycle[index].Name]);
    }

    [TimedTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TryAcquire_wait_is_the_victim_even_if_it_is_older(bool wantsMultiple)
    {
        var trying = await HoldAsync(Locks.Mutex("a"));
        var other = await HoldAsync(OtherLocks.Mutex("b"));
        var wanted = wantsMultiple ? Locks.AllOf("b", "c") : Locks.Mutex("b");
        var attempt = trying.Start(() => wanted.TryAcquireAsync(LongWait));
        await AdvanceDetectionIntervalsAsync();
        var younger = WaitAndReleaseAsync(other, OtherLocks.Mutex("a"));

        (await AdvanceUntilAsync(attempt)).ShouldBeNull();

        await trying.DisposeAsync();
        (await GetVictimsAsync(younger)).ShouldBeEmpty();
    }

    [TimedFact]
    [Tier.System]
    public Task The_documented_retry_loop_finishes_ten_opposing_transfers() => TenOpposingTransfersShouldFinishAsync();

    [TimedFact]
    public async Task Younger_wait_behind_a_cycle_is_not_a_victim()
    {
        var first = await HoldAsync(Locks.Mutex("a"));
        var second = await HoldAsync(OtherLocks.Mutex("b"));
        var behind = await HoldAsync(Locks.Mutex("c"));

        var victims = await GetVictimsAsync(
            WaitAndReleaseAsync(first, Locks.Mutex("b")), WaitAndReleaseAsync(second, OtherLocks.Mutex("a")), WaitAndReleaseAsync(behind, Locks.Mutex("a")));

        victims.ShouldHaveSingleItem().Cycle.SelectMany(wait => wait.Holds).ShouldBe(["a", "b"], ignoreOrder: true);
    }

    [TimedFact]
    public async Task Chain_that_ends_at_a_working_holder_is_not_a_deadlock()
    {
        var first = await HoldAsync(Locks.Mutex("a"));
        var second = await HoldAsync(OtherLocks.Mutex("b"));
        var working = await HoldAsync(Locks.Mutex("c"));
        Task<LockDeadlockException?>[] waits = [WaitAndReleaseAsync(first, Locks.Mutex("b")), WaitAndReleaseAsync(second, OtherLocks.Mutex("c"))];

        await AdvanceDetectionIntervalsAsync();
        await working.DisposeAsync();

        (await GetVictimsAsync(waits)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Wait_still_times_out_after_deadlock_detection_has_run()
    {
        await using var waiting = await HoldAsync(Locks.Mutex("a"));
        await using var working = await HoldAsync(OtherLocks.Mutex("b"));

        var wait = waiting.Start(() => Locks.Mutex("b").AcquireAsync(ShortWait));

        // LockDeadlockException derives from LockConflictException, so check the exact type.
        (await Should.ThrowAsync<LockConflictException>(AdvanceUntilAsync(wait))).ShouldBeOfType<LockConflictException>();
    }

    [TimedFact]
    public async Task Deadlock_detection_includes_RunAsync_and_makes_TryRunAsync_return_false()
    {
        TaskCompletionSource[] isHeld = [new(), new()];
        Task<bool> HoldAndTryOtherAsync(ILockProvider locks, int heldIndex) => locks.Mutex($"lock:{heldIndex}").RunAsync(async (_, ct) =>
        {
            var otherIndex = 1 - heldIndex;
            isHeld[heldIndex].SetResult();
            await isHeld[otherIndex].Task;
            return await locks.Mutex($"lock:{otherIndex}").TryRunAsync(Timeout.InfiniteTimeSpan, (_, _) => Task.CompletedTask, ct);
        });

        var runs = Task.WhenAll(HoldAndTryOtherAsync(Locks, 0), HoldAndTryOtherAsync(OtherLocks, 1));

        (await AdvanceUntilAsync(runs)).ShouldBe([true, false], ignoreOrder: true);
    }

    [TimedFact]
    public async Task Deadlock_detection_considers_each_part_of_a_composite_lease_as_held()
    {
        var both = await HoldAsync(Locks.AllOf("a", "b"));
        var other = await HoldAsync(OtherLocks.Mutex("c"));

        (await GetVictimsAsync(WaitAndReleaseAsync(both, Locks.Mutex("c")), WaitAndReleaseAsync(other, OtherLocks.Mutex("b")))).ShouldHaveSingleItem();
    }

    [TimedFact]
    public async Task Tasks_that_wait_for_the_locks_of_their_parent_flow_are_not_a_deadlock()
    {
        var a = await Locks.Mutex("a").AcquireAsync(LongWait);
        var b = await Locks.Mutex("b").AcquireAsync(LongWait);
        Task<bool> WorkAsync(string name) => Locks.Mutex(name).TryRunAsync(LongWait, (_, _) => Task.CompletedTask);
        var tasks = Task.WhenAll(WorkAsync("a"), WorkAsync("b"), WorkAsync("a"));

        await AdvanceDetectionIntervalsAsync();
        await a.DisposeAsync();
        await b.DisposeAsync();

        (await tasks.WithTestTimeout()).ShouldAllBe(ran => ran);
    }
}
