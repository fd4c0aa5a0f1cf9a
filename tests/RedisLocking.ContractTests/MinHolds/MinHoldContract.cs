using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Verifies that a released lock stays held until its MinHold has elapsed since the acquisition.</summary>
public abstract class MinHoldContract<TFixture>(TFixture fixture) : MinHoldContractBase(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Theory]
    [OfferedKinds]
    public async Task Release_invalidates_the_lease_immediately_and_MinHold_keeps_the_lock_held(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", LongHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await lease.DisposeAsync();

        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("was released");
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        await ShouldBeHeldAsync(kind, "report");
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Waiter_in_another_process_acquires_the_lock_when_MinHold_elapses(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", ShortHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(kind, "report").AcquireAsync(LongWait).AsTask();

        await lease.DisposeAsync();
        await PassShortMinHoldAsync();

        await using var next = await waiting.WithTestTimeout();
        ShouldBeAcquiredAfterMinHold(next, lease.FencingToken);
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task Lock_is_not_passed_to_a_local_waiter_before_MinHold_elapses(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", ShortHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Locks.ConflictingLock(kind, "report", ShortHold).AcquireAsync(LongWait).AsTask();

        await lease.DisposeAsync();
        await PassShortMinHoldAsync();

        await using var next = await waiting.WithTestTimeout();
        ShouldBeAcquiredAfterMinHold(next, lease.FencingToken);
    }

    [TimedFact]
    public async Task Lease_held_longer_than_MinHold_frees_its_lock_on_release()
    {
        var lease = await Locks.Mutex("report", ShortHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Provider.PassAsync(1.1 * ShortMinHold);

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await Locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Zero_MinHold_frees_the_lock_on_release()
    {
        await Locks.Mutex("report", new() { MinHold = TimeSpan.Zero }).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await ShouldBeFreeAsync(HeldAs.Mutex, "report");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task MinHold_applies_when_the_work_fails(bool inBackground)
    {
        var report = Locks.Mutex("report", LongHold with { ReleaseInBackground = inBackground });

        await Should.ThrowAsync<IOException>(() => report.RunAsync((_, _) => throw new IOException("The disk is full.")).WithTestTimeout());

        await ShouldBeHeldAsync(HeldAs.Mutex, "report");
    }

    [Fact]
    public async Task MinHold_can_be_longer_than_MaxHold()
    {
        await Locks.Mutex("report", LongHold with { MaxHold = TimeSpan.FromMinutes(1) }).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await ShouldBeHeldAsync(HeldAs.Mutex, "report");
    }

    [TimedFact]
    public async Task MinHold_does_not_apply_to_a_lost_lease()
    {
        var maxHold = TimeSpan.FromSeconds(2);
        var lease = await Locks.Mutex("report", LongHold with { MaxHold = maxHold }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var releasing = ReleaseWhenLostAsync();

        await Provider.PassAsync(maxHold);

        (await releasing.WithTestTimeout()).ShouldBeFalse();
        await ShouldBeFreeAsync(HeldAs.Mutex, "report");

        async Task<bool> ReleaseWhenLostAsync()
        {
            await lease.Lost.WaitForCancellationAsync();
            return await lease.ReleaseAsync();
        }
    }

    [TimedFact]
    public async Task MinHold_of_multiple_locks_is_measured_from_the_last_acquisition()
    {
        var both = await AcquireBothWithDelayAsync(ShortHold, locks => locks.AcquireAsync(LongWait));

        await both.DisposeAsync();

        var waiting = OtherLocks.Mutex("a").AcquireAsync(LongWait).AsTask();
        await PassShortMinHoldAsync();
        await using var next = await waiting.WithTestTimeout();
        ShouldBeAcquiredAfterMinHold(next, both.Parts[1].FencingToken);
    }

    [TimedFact]
    public async Task MaxHold_of_each_of_multiple_locks_is_measured_from_its_own_acquisition()
    {
        await using var both = await AcquireBothWithDelayAsync(ShortHold with { MaxHold = 4 * ShortMinHold }, locks => locks.AcquireAsync(LongWait));

        // "a" has now been held for five times ShortMinHold, and "b" for only three times.
        await Provider.PassAsync(3 * ShortMinHold);

        Should.Throw<LockLostException>(both.ThrowIfLost).Name.Value.ShouldBe("a");
    }

    [Fact]
    public async Task Each_of_multiple_locks_has_its_own_MinHold()
    {
        await Locks.AllOf(Locks.Mutex("a", LongHold), Locks.Mutex("b")).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await ShouldBeHeldAsync(HeldAs.Mutex, "a");
        await ShouldBeFreeAsync(HeldAs.Mutex, "b");
    }

    [TimedTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task MinHold_does_not_apply_when_AllOf_fails_to_acquire_every_lock(bool waits)
    {
        await using var held = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var wait = waits ? ShortWait : TimeSpan.Zero;
        var acquiring = Locks.AllOf(Locks.Mutex("a", LongHold), Locks.Mutex("b", LongHold)).TryAcquireAsync(wait).AsTask();

        await Provider.PassAsync(wait);

        (await acquiring.WithTestTimeout()).ShouldBeNull();
        await ShouldBeFreeAsync(HeldAs.Mutex, "a");
    }
}
