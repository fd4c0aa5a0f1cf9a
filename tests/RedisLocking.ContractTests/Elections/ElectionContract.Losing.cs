using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    [Fact]
    public async Task Leader_whose_lock_is_force_released_loses_the_leadership_and_cannot_proclaim()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();

        var forced = (await OtherAdministration.ForceReleaseAsync("billing").WithTestTimeout()).ShouldNotBeNull();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await leadership.Lost.WaitForCancellationAsync();
        await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("still here").AsTask().WithTestTimeout());
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        forced.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        (await leadership.ResignAsync().WithTestTimeout()).ShouldBeFalse();
    }

    [Fact]
    public async Task Forced_release_of_the_leadership_lets_the_next_candidate_lead()
    {
        await using var first = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var second = OtherLocks.Election("billing").CampaignAsync("second").AsTask();
        await WaitForCandidatesAsync(1);

        (await Administration.ForceReleaseAsync("billing").WithTestTimeout()).ShouldNotBeNull();
        await using var successor = await second.WithTestTimeout();

        await first.Lost.WaitForCancellationAsync();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("second");
    }

    [TimedFact]
    public async Task Leadership_is_lost_when_MaxHold_elapses()
    {
        await using var leadership = await Locks.Election("billing", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) })
            .CampaignAsync("server-1").WithTestTimeout();

        await Provider.PassAsync(TimeSpan.FromSeconds(2.2));

        await leadership.Lost.WaitForCancellationAsync();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("still here").AsTask().WithTestTimeout());
    }

    [Fact]
    public async Task Detached_leadership_keeps_its_value_with_a_greater_token_until_it_is_released()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();
        var handle = await leadership.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();

        var detached = OtherLocks.Attach(handle);
        var leader = (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull();
        leader.Value.ShouldBe("server-1");
        leader.FencingToken.ShouldBe(detached.FencingToken);
        leader.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);

        // Renewing, holding and detaching again change neither the value nor the token.
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        var held = await detached.HoldAsync().WithTestTimeout();
        await held.DetachAsync().WithTestTimeout();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBe(leader);

        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [TimedFact]
    public async Task Detached_leadership_that_is_not_renewed_expires()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();
        await leadership.DetachAsync(TimeSpan.FromSeconds(3)).WithTestTimeout();
        await using var observer = new RecordingObserver(OtherLocks.Election("billing"));
        await observer.WaitUntilObservedAsync("server-1");

        await Provider.PassAsync(TimeSpan.FromSeconds(3.1));

        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await observer.WaitUntilObservedAsync(null);
    }
}
