using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Tests MinHold with the features that a quorum provider doesn't support.</summary>
public abstract class MinHoldFeaturesContract<TFixture>(TFixture fixture) : MinHoldContractBase(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Semaphore_allows_one_acquisition_per_permit_during_MinHold()
    {
        var mails = Locks.Semaphore("mails", 3, LongHold);

        var sent = 0;
        for (var attempt = 0; attempt < 5; attempt++)
        {
            await mails.TryRunAsync((_, _) =>
            {
                sent++;
                return Task.CompletedTask;
            }).WithTestTimeout();
        }

        sent.ShouldBe(3);
    }

    [Fact]
    public async Task MinHold_of_a_released_reader_blocks_writers_but_not_readers()
    {
        await Locks.ReadLock("catalog", LongHold).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await OtherLocks.ReadLock("catalog").RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await ShouldBeHeldAsync(HeldAs.Reader, "catalog");
    }

    [Theory]
    [OfferedKinds]
    public async Task Handle_released_by_another_process_is_invalid_and_MinHold_keeps_its_lock_held(HeldAs kind)
    {
        var handle = await Locks.Lock(kind, "report", LongHold).TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = OtherLocks.Attach(new LeaseHandle(handle!.Value));

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await detached.CheckAsync().WithTestTimeout()).ShouldBeNull();
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeFalse();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithTestTimeout());
        await ShouldBeHeldAsync(kind, "report");
    }

    [Fact]
    public async Task Lease_obtained_from_a_handle_applies_MinHold_only_to_the_locks_that_have_one()
    {
        var lease = await Locks.AllOf(Locks.Mutex("a", LongHold), Locks.Mutex("b")).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var held = await OtherLocks.Attach(await lease.DetachAsync().WithTestTimeout()).HoldAsync().WithTestTimeout();

        (await held.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await ShouldBeHeldAsync(HeldAs.Mutex, "a");
        await ShouldBeFreeAsync(HeldAs.Mutex, "b");
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Permit)]
    public async Task MinHold_of_a_handle_is_measured_from_the_acquisition(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", LongHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Provider.PassAsync(ShortWait);
        var detached = OtherLocks.Attach(await lease.DetachAsync().WithTestTimeout());
        await Provider.PassAsync(ShortWait);

        await detached.ReleaseAsync().WithTestTimeout();

        var remainder = (await Administration.FindAsync("report").WithTestTimeout()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();

        // Two short waits have elapsed since the acquisition. The factor 1.9 leaves a tolerance for timer precision.
        remainder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(55), LongHold.MinHold!.Value - (1.9 * ShortWait));
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Permit)]
    public async Task Handle_released_after_MinHold_frees_its_lock(HeldAs kind)
    {
        var handle = await Locks.Lock(kind, "report", ShortHold).TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
        await Provider.PassAsync(1.1 * ShortMinHold);

        (await OtherLocks.Attach(handle!).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await Locks.Lock(kind, "report").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [TimedFact]
    public async Task MinHold_of_a_handle_for_multiple_locks_is_measured_from_the_last_acquisition()
    {
        var handle = await AcquireBothWithDelayAsync(ShortHold, locks => locks.TryAcquireDetachedAsync(LongWait));
        var detached = OtherLocks.Attach(handle!);

        await detached.ReleaseAsync().WithTestTimeout();

        var waiting = OtherLocks.Mutex("a").AcquireAsync(LongWait).AsTask();
        await PassShortMinHoldAsync();
        await using var next = await waiting.WithTestTimeout();

        // The handle stores the MinHold that remained when it was created, so the delay from its token can be less than the full MinHold.
        TimeSpan.FromMicroseconds(next.FencingToken.Value - detached.FencingToken.Value).ShouldBeGreaterThan(ShortMinHold / 2);
    }

    [TimedFact]
    public async Task Handle_that_is_never_released_expires_by_its_TTL_despite_MinHold()
    {
        var lease = await Locks.Mutex("report", LongHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await lease.DetachAsync(ShortWait).WithTestTimeout();

        await Provider.PassAsync(ShortWait);

        await ShouldBeFreeAsync(HeldAs.Mutex, "report");
    }

    [Theory]
    [OfferedKinds]
    public async Task Administration_shows_the_MinHold_remainder_and_can_force_release_it(HeldAs kind)
    {
        await Locks.Lock(kind, "report", LongHold with { Owner = "night shift", MaxHold = TimeSpan.FromMinutes(1) })
            .RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        var remainder = (await OtherAdministration.FindAsync("report").WithTestTimeout()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();
        remainder.Owner.ShouldBe("night shift");
        remainder.ProcessId.ShouldBe(Environment.ProcessId);
        remainder.LeaseId.ShouldContain("/released-");
        remainder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(55), LongHold.MinHold!.Value);

        (await OtherAdministration.ForceReleaseAsync("report").WithTestTimeout()).ShouldNotBeNull();
        await ShouldBeFreeAsync(kind, "report");
    }

    [Fact]
    public async Task MinHold_rejects_upgrades_and_downgrades_and_the_lease_remains_valid()
    {
        await using var reader = await Locks.ReadLock("a", LongHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var writer = await Locks.WriteLock("b", LongHold).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Should.ThrowAsync<NotSupportedException>(() => reader.TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout())).Message.ShouldContain("MinHold");
        (await Should.ThrowAsync<NotSupportedException>(() => writer.DowngradeAsync().WithTestTimeout())).Message.ShouldContain("MinHold");

        reader.ThrowIfLost();
        writer.ThrowIfLost();
    }

    [Fact]
    public void Election_rejects_MinHold() => Should.Throw<NotSupportedException>(() => Locks.Election("scheduler", LongHold)).Message.ShouldContain("MinHold");
}
