using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Tests MinHold with the features that a quorum provider doesn't support.</summary>
public abstract class MinHoldFeaturesContract<TFixture>(TFixture fixture) : MinHoldSteps(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task A_semaphore_gives_as_many_grants_in_the_time_as_it_has_permits()
    {
        var mails = Locks.Semaphore("mails", 3, AnHour);

        var sent = 0;
        for (var attempt = 0; attempt < 5; attempt++)
            await mails.TryRunAsync((_, _) => Task.FromResult(sent++)).WithPatience();

        sent.ShouldBe(3);
    }

    [Fact]
    public async Task A_released_reader_keeps_out_writers_and_no_readers()
    {
        await Locks.ReadLock("catalog", AnHour).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await OtherLocks.ReadLock("catalog").RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await ShouldBeTakenAsync(HeldAs.Reader, "catalog");
    }

    [Theory]
    [OfferedKinds]
    public async Task A_handle_that_another_process_releases_keeps_the_lock_and_has_ended(HeldAs kind)
    {
        var handle = await Locks.Lock(kind, "report", AnHour).TryAcquireDetachedAsync(TimeSpan.Zero).WithPatience();
        var detached = OtherLocks.Attach(new LeaseHandle(handle!.Value));

        (await detached.ReleaseAsync().WithPatience()).ShouldBeTrue();

        (await detached.CheckAsync().WithPatience()).ShouldBeNull();
        (await detached.RenewAsync().WithPatience()).ShouldBeFalse();
        (await detached.ReleaseAsync().WithPatience()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(() => detached.HoldAsync().WithPatience());
        await ShouldBeTakenAsync(kind, "report");
    }

    [Fact]
    public async Task A_lease_that_came_from_a_handle_keeps_the_locks_that_have_one()
    {
        var lease = await Locks.AllOf(Locks.Mutex("a", AnHour), Locks.Mutex("b")).AcquireAsync(TimeSpan.Zero).WithPatience();
        var held = await OtherLocks.Attach(await lease.DetachAsync().WithPatience()).HoldAsync().WithPatience();

        (await held.ReleaseAsync().WithPatience()).ShouldBeTrue();

        await ShouldBeTakenAsync(HeldAs.Mutex, "a");
        await ShouldBeFreeAsync(HeldAs.Mutex, "b");
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Permit)]
    public async Task The_time_of_a_handle_counts_from_the_grant(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", AnHour).AcquireAsync(TimeSpan.Zero).WithPatience();
        await Provider.PassAsync(ShortWait);
        var detached = OtherLocks.Attach(await lease.DetachAsync().WithPatience());
        await Provider.PassAsync(ShortWait);

        await detached.ReleaseAsync().WithPatience();

        var rest = (await Administration.FindAsync("report").WithPatience()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();
        rest.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(55), AnHour.MinHold!.Value - (1.9 * ShortWait));
    }

    [TimedTheory]
    [InlineData(HeldAs.Mutex)]
    [InlineData(HeldAs.Permit)]
    public async Task A_handle_that_is_released_after_the_time_frees_its_lock(HeldAs kind)
    {
        var handle = await Locks.Lock(kind, "report", Briefly).TryAcquireDetachedAsync(TimeSpan.Zero).WithPatience();
        await Provider.PassAsync(1.1 * Brief);

        (await OtherLocks.Attach(handle!).ReleaseAsync().WithPatience()).ShouldBeTrue();

        await using var next = await Locks.Lock(kind, "report").AcquireAsync(TimeSpan.Zero).WithPatience();
    }

    [TimedFact]
    public async Task The_time_of_a_handle_of_several_locks_counts_from_the_grant_of_the_last()
    {
        var detached = OtherLocks.Attach((await TakeBothLateAsync(Briefly, locks => locks.TryAcquireDetachedAsync(LongWait)))!);

        await detached.ReleaseAsync().WithPatience();

        var waiting = OtherLocks.Mutex("a").AcquireAsync(LongWait).AsTask();
        await PassBriefAsync();
        await using var next = await waiting.WithPatience();

        // The handle stores the time that remained when it was created.
        TimeSpan.FromMicroseconds(next.FencingToken.Value - detached.FencingToken.Value).ShouldBeGreaterThan(Brief / 2);
    }

    [TimedFact]
    public async Task A_handle_that_is_never_released_ends_by_its_TTL()
    {
        var lease = await Locks.Mutex("report", AnHour).AcquireAsync(TimeSpan.Zero).WithPatience();
        await lease.DetachAsync(ShortWait).WithPatience();

        await Provider.PassAsync(ShortWait);

        await ShouldBeFreeAsync(HeldAs.Mutex, "report");
    }

    [Theory]
    [OfferedKinds]
    public async Task An_administrator_sees_who_released_it_and_can_end_the_rest(HeldAs kind)
    {
        await Locks.Lock(kind, "report", AnHour with { Owner = "night shift", MaxHold = TimeSpan.FromMinutes(1) })
            .RunAsync((_, _) => Task.CompletedTask).WithPatience();

        var rest = (await OtherAdministration.FindAsync("report").WithPatience()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();
        (rest.Owner, rest.ProcessId).ShouldBe(("night shift", Environment.ProcessId));
        rest.LeaseId.ShouldContain("/released-");
        rest.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(55), AnHour.MinHold!.Value);

        (await OtherAdministration.ForceReleaseAsync("report").WithPatience()).ShouldNotBeNull();
        await ShouldBeFreeAsync(kind, "report");
    }

    [Fact]
    public async Task Upgrades_and_downgrades_are_refused_and_the_lease_goes_on()
    {
        await using var reader = await Locks.ReadLock("a", AnHour).AcquireAsync(TimeSpan.Zero).WithPatience();
        await using var writer = await Locks.WriteLock("b", AnHour).AcquireAsync(TimeSpan.Zero).WithPatience();

        (await Should.ThrowAsync<NotSupportedException>(() => reader.TryUpgradeAsync(TimeSpan.Zero).WithPatience())).Message.ShouldContain("MinHold");
        (await Should.ThrowAsync<NotSupportedException>(() => writer.DowngradeAsync().WithPatience())).Message.ShouldContain("MinHold");

        reader.ThrowIfLost();
        writer.ThrowIfLost();
    }

    [Fact]
    public void An_election_is_refused() => Should.Throw<NotSupportedException>(() => Locks.Election("scheduler", AnHour)).Message.ShouldContain("MinHold");
}
