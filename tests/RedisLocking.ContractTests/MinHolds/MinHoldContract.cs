using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MinHolds;

/// <summary>Verifies that a released lock stays held until its MinHold has elapsed since the acquisition.</summary>
public abstract class MinHoldContract<TFixture>(TFixture fixture) : MinHoldSteps(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Theory]
    [OfferedKinds]
    public async Task The_release_ends_the_lease_at_once_and_the_lock_stays_taken(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", AnHour).AcquireAsync(TimeSpan.Zero).WithPatience();

        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();
        await lease.DisposeAsync();

        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("was released");
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        await ShouldBeTakenAsync(kind, "report");
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task A_waiter_of_another_process_gets_it_when_the_time_has_passed(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", Briefly).AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = OtherLocks.Rival(kind, "report").AcquireAsync(LongWait).AsTask();

        await lease.DisposeAsync();
        await PassBriefAsync();

        await using var next = await waiting.WithPatience();
        ShouldBeBriefAfter(next, lease.FencingToken);
    }

    [TimedTheory]
    [OfferedKinds]
    public async Task It_does_not_pass_to_a_waiter_of_the_same_process_before_the_time(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "report", Briefly).AcquireAsync(TimeSpan.Zero).WithPatience();
        var waiting = Locks.Rival(kind, "report", Briefly).AcquireAsync(LongWait).AsTask();

        await lease.DisposeAsync();
        await PassBriefAsync();

        await using var next = await waiting.WithPatience();
        ShouldBeBriefAfter(next, lease.FencingToken);
    }

    [TimedFact]
    public async Task A_lease_that_was_held_for_longer_frees_its_lock_at_the_release()
    {
        var lease = await Locks.Mutex("report", Briefly).AcquireAsync(TimeSpan.Zero).WithPatience();
        await Provider.PassAsync(1.1 * Brief);

        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();

        await using var next = await Locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithPatience();
    }

    [Fact]
    public async Task Zero_frees_the_lock_at_the_release()
    {
        await Locks.Mutex("report", new() { MinHold = TimeSpan.Zero }).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await ShouldBeFreeAsync(HeldAs.Mutex, "report");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_that_fails_keeps_it_too(bool inBackground)
    {
        var report = Locks.Mutex("report", AnHour with { ReleaseInBackground = inBackground });

        await Should.ThrowAsync<IOException>(() => report.RunAsync((_, _) => throw new IOException("The disk is full.")).WithPatience());

        await ShouldBeTakenAsync(HeldAs.Mutex, "report");
    }

    [Fact]
    public async Task It_may_be_longer_than_MaxHold()
    {
        await Locks.Mutex("report", AnHour with { MaxHold = TimeSpan.FromMinutes(1) }).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await ShouldBeTakenAsync(HeldAs.Mutex, "report");
    }

    [TimedFact]
    public async Task A_lease_that_is_lost_keeps_nothing()
    {
        var maxHold = TimeSpan.FromSeconds(2);
        var lease = await Locks.Mutex("report", AnHour with { MaxHold = maxHold }).AcquireAsync(TimeSpan.Zero).WithPatience();
        var releasing = ReleaseWhenLostAsync();

        await Provider.PassAsync(maxHold);

        (await releasing.WithPatience()).ShouldBeFalse();
        await ShouldBeFreeAsync(HeldAs.Mutex, "report");

        async Task<bool> ReleaseWhenLostAsync()
        {
            await lease.Lost.CancelledAsync();
            return await lease.ReleaseAsync();
        }
    }

    [TimedFact]
    public async Task The_time_of_several_locks_counts_from_the_grant_of_the_last()
    {
        var both = await TakeBothLateAsync(Briefly, locks => locks.AcquireAsync(LongWait));

        await both.DisposeAsync();

        var waiting = OtherLocks.Mutex("a").AcquireAsync(LongWait).AsTask();
        await PassBriefAsync();
        await using var next = await waiting.WithPatience();
        ShouldBeBriefAfter(next, both.Parts[1].FencingToken);
    }

    [TimedFact]
    public async Task The_MaxHold_of_each_of_several_locks_counts_from_its_own_grant()
    {
        await using var both = await TakeBothLateAsync(Briefly with { MaxHold = 4 * Brief }, locks => locks.AcquireAsync(LongWait));

        await Provider.PassAsync(3 * Brief);

        Should.Throw<LockLostException>(both.ThrowIfLost).Name.Value.ShouldBe("a");
    }

    [Fact]
    public async Task Each_of_several_locks_has_its_own()
    {
        await Locks.AllOf(Locks.Mutex("a", AnHour), Locks.Mutex("b")).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await ShouldBeTakenAsync(HeldAs.Mutex, "a");
        await ShouldBeFreeAsync(HeldAs.Mutex, "b");
    }

    [TimedTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_caller_that_does_not_get_all_of_several_locks_keeps_none(bool waits)
    {
        await using var held = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithPatience();
        var asking = Locks.AllOf(Locks.Mutex("a", AnHour), Locks.Mutex("b", AnHour)).TryAcquireAsync(waits ? ShortWait : TimeSpan.Zero).AsTask();

        await Provider.PassAsync(waits ? ShortWait : TimeSpan.Zero);

        (await asking.WithPatience()).ShouldBeNull();
        await ShouldBeFreeAsync(HeldAs.Mutex, "a");
    }
}
