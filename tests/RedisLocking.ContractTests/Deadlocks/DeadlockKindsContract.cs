using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Verifies which wait becomes the deadlock victim for each kind of lock, and what an administrator sees beforehand.</summary>
public abstract class DeadlockKindsContract<TFixture>(TFixture fixture) : DeadlockContractBase(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [TimedTheory]
    [InlineData(HeldAs.Mutex, HeldAs.Mutex)]
    [InlineData(HeldAs.Reader, HeldAs.Writer)]
    [InlineData(HeldAs.Writer, HeldAs.Reader)]
    [InlineData(HeldAs.Writer, HeldAs.Writer)]
    public async Task Youngest_wait_is_the_victim_and_its_exception_describes_the_cycle(HeldAs held, HeldAs wanted)
    {
        var older = await HoldAsync(Locks.Lock(held, "a"));
        var younger = await HoldAsync(OtherLocks.Lock(held, "b"));
        var olderWait = WaitAndReleaseAsync(older, Locks.Lock(wanted, "b", new LeaseOptions { Owner = "billing" }));
        await WaitUntilListedAsync(1);

        var victim = (await GetVictimsAsync(olderWait, WaitAndReleaseAsync(younger, OtherLocks.Lock(wanted, "a")))).ShouldHaveSingleItem();

        victim.Name.Value.ShouldBe("a");
        victim.Message.ShouldBe(
            $"Deadlock: this caller holds lock 'b' and waited for 'a'. Owner 'billing' in process {Environment.ProcessId} on {Environment.MachineName} "
            + "holds 'a' and waits for 'b'. Release this caller's locks and retry the operation.");
    }

    [TimedFact]
    public async Task Administration_lists_a_wait_and_its_holders_until_the_wait_completes()
    {
        const string specialName = "a \"b\" {c} \\ ü 😀";
        var waiting = await HoldAsync(Locks.Mutex(specialName));
        var working = await HoldAsync(OtherLocks.Mutex("b"));
        var pendingWait = WaitAndReleaseAsync(waiting, Locks.Mutex("b", new LeaseOptions { Owner = specialName }));

        var wait = (await WaitUntilListedAsync(1))[0];

        wait.Name.Value.ShouldBe("b");
        wait.Owner.ShouldBe(specialName);
        wait.ProcessId.ShouldBe(Environment.ProcessId);
        wait.Holds.ShouldBe([specialName]);
        wait.Waited.ShouldBeGreaterThanOrEqualTo(SearchAfter);
        wait.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(working.Lease.LeaseId);
        await working.DisposeAsync();
        (await GetVictimsAsync(pendingWait)).ShouldBeEmpty();
        await WaitUntilListedAsync(0);
    }

    [TimedFact]
    public async Task A_reader_behind_a_queued_writer_waits_for_the_readers_that_hold_the_lock()
    {
        var reading = await HoldAsync(Locks.ReadLock("catalog"));
        var other = await HoldAsync(OtherLocks.Mutex("a"));
        var writer = Locks.WriteLock("catalog").TryRunAsync(LongWait, (_, _) => Task.CompletedTask);
        await AdvanceUntilAsync(async () => await Administration.FindAsync("catalog") is { Waiters: 1 }, "the writer waits");

        (await GetVictimsAsync(WaitAndReleaseAsync(reading, Locks.Mutex("a")), WaitAndReleaseAsync(other, OtherLocks.ReadLock("catalog"))))
            .ShouldHaveSingleItem();
        (await writer.WithTestTimeout()).ShouldBeTrue();
    }

    [TimedFact]
    public async Task A_semaphore_deadlocks_only_when_all_of_its_holders_wait()
    {
        var first = await HoldAsync(Locks.Semaphore("smtp", 2));
        var second = await HoldAsync(Locks.Semaphore("smtp", 2));
        var other = await HoldAsync(OtherLocks.Mutex("a"));
        Task<LockDeadlockException?>[] previousWaits =
            [WaitAndReleaseAsync(first, Locks.Mutex("a")), WaitAndReleaseAsync(other, OtherLocks.Semaphore("smtp", 2))];
        await WaitUntilListedAsync(2);
        await AdvanceDetectionIntervalsAsync();

        // The cycle is complete only when the holder of the second permit also waits.
        (await GetVictimsAsync(WaitAndReleaseAsync(second, Locks.Mutex("a")))).ShouldHaveSingleItem();
        (await GetVictimsAsync(previousWaits)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Loop_that_acquires_a_permit_for_each_task_is_not_a_deadlock()
    {
        var slots = Locks.Semaphore("smtp", 2);
        await using var first = await slots.AcquireAsync(LongWait);
        await using var second = await slots.AcquireAsync(LongWait);
        var third = slots.TryAcquireAsync(LongWait).AsTask();

        await AdvanceDetectionIntervalsAsync();
        await first.DisposeAsync();

        await using var thirdLease = (await third.WithTestTimeout()).ShouldNotBeNull();
    }

    [TimedFact]
    public async Task Work_that_holds_the_only_permit_and_waits_for_another_is_a_victim()
    {
        var slot = Locks.Semaphore("smtp", 1);

        var work = slot.RunAsync((_, ct) => slot.AcquireAsync(LongWait, ct).AsTask());

        (await Should.ThrowAsync<LockDeadlockException>(AdvanceUntilAsync(work))).Cycle.ShouldHaveSingleItem();
    }

    [TimedFact]
    public async Task An_upgrade_waits_for_the_other_readers_and_not_for_itself()
    {
        var upgrading = await HoldAsync(Locks.ReadLock("catalog"));
        var other = await HoldAsync(OtherLocks.ReadLock("catalog"));
        var upgrade = upgrading.Start(() => upgrading.Lease.TryUpgradeAsync(LongWait));
        await WaitUntilListedAsync(1);

        await AdvanceDetectionIntervalsAsync();
        await other.DisposeAsync();

        await using var writer = (await upgrade.WithTestTimeout()).ShouldNotBeNull();
    }

    [TimedFact]
    public async Task An_upgrade_that_is_the_victim_stays_a_reader()
    {
        var upgrading = await HoldAsync(Locks.AllOf(Locks.ReadLock("catalog"), Locks.Mutex("a")));
        var other = await HoldAsync(OtherLocks.ReadLock("catalog"));
        var otherWait = WaitAndReleaseAsync(other, OtherLocks.Mutex("a"));
        await WaitUntilListedAsync(1);

        var upgrade = upgrading.Start(() => upgrading.Lease.Parts[0].TryUpgradeAsync(Timeout.InfiniteTimeSpan));
        (await AdvanceUntilAsync(upgrade)).ShouldBeNull();

        (await upgrading.Lease.ReleaseAsync()).ShouldBeTrue();
        (await GetVictimsAsync(otherWait)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Deadlock_detection_considers_an_upgraded_lease_as_held_by_its_flow()
    {
        var reader = await HoldAsync(Locks.ReadLock("catalog"));
        var writing = await HoldingFlow.StartAsync<ILockLease>(() => reader.Lease.TryUpgradeAsync(LongWait)!);
        var other = await HoldAsync(OtherLocks.Mutex("a"));

        (await GetVictimsAsync(WaitAndReleaseAsync(writing, Locks.Mutex("a")), WaitAndReleaseAsync(other, OtherLocks.ReadLock("catalog"))))
            .ShouldHaveSingleItem();
    }

    [TimedFact]
    public async Task AllOf_victim_releases_the_locks_that_it_has_acquired()
    {
        var working = await HoldAsync(OtherLocks.Mutex("b"));
        var other = await HoldAsync(OtherLocks.Mutex("c"));
        var acquiringAll = Locks.AllOf("a", "b", "c").AcquireAsync(LongWait).AsTask();
        (await WaitUntilListedAsync(1))[0].Holds.ShouldBe(["a"]);
        var otherWait = WaitAndReleaseAsync(other, OtherLocks.Mutex("a"));
        await WaitUntilListedAsync(2);

        // AllOf now acquires "b" and waits for "c", whose holder waits for "a".
        await working.DisposeAsync();

        (await Should.ThrowAsync<LockDeadlockException>(AdvanceUntilAsync(acquiringAll))).Name.Value.ShouldBe("c");
        (await GetVictimsAsync(otherWait)).ShouldBeEmpty();
        (await Administration.FindAsync("b")).ShouldBeNull();
    }

    [TimedFact]
    public async Task A_caller_that_waits_for_the_last_of_a_hundred_locks_holds_all_others()
    {
        var waiting = await HoldAsync(Locks.Mutex("a"));
        var working = await HoldAsync(OtherLocks.Mutex("lock:99"));
        var hundredLocks = Locks.AllOf([.. Enumerable.Range(0, 100).Select(index => Locks.Mutex($"lock:{index}"))]);
        var pendingWait = WaitAndReleaseAsync(waiting, hundredLocks);

        // The caller holds "a" and the first 99 locks.
        (await WaitUntilListedAsync(1))[0].Holds.Count.ShouldBe(100);

        await working.DisposeAsync();
        (await GetVictimsAsync(pendingWait)).ShouldBeEmpty();
    }

    [TimedFact]
    public async Task Deadlock_detection_includes_session_locks_and_leaves_the_session_open()
    {
        await using var session = await Locks.OpenSessionAsync();
        var inSession = await HoldAsync(session.Mutex("a"));
        var other = await HoldAsync(OtherLocks.Mutex("b"));
        var otherWait = WaitAndReleaseAsync(other, OtherLocks.Mutex("a"));
        await WaitUntilListedAsync(1);

        var victims = await GetVictimsAsync(otherWait, WaitAndReleaseAsync(inSession, session.Mutex("b")));

        victims.ShouldHaveSingleItem().Name.Value.ShouldBe("b");
        session.Lost.IsCancellationRequested.ShouldBeFalse();
    }
}
