using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    [Fact]
    public async Task Leader_whose_lock_is_force_released_loses_the_leadership_and_cannot_proclaim()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithPatience();

        var forced = (await OtherAdministration.ForceReleaseAsync("billing").WithPatience()).ShouldNotBeNull();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
        await leadership.Lost.CancelledAsync();
        await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("still here").AsTask().WithPatience());
        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
        forced.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        (await leadership.ResignAsync().WithPatience()).ShouldBeFalse();
    }

    [Fact]
    public async Task Forced_release_of_the_leadership_lets_the_next_candidate_lead()
    {
        await using var first = await Locks.Election("billing").CampaignAsync("first").WithPatience();
        var second = OtherLocks.Election("billing").CampaignAsync("second").AsTask();
        await WaitersAsync(1);

        (await Administration.ForceReleaseAsync("billing").WithPatience()).ShouldNotBeNull();
        await using var successor = await second.WithPatience();

        await first.Lost.CancelledAsync();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience())!.Value.ShouldBe("second");
    }

    [TimedFact]
    public async Task Leadership_is_lost_when_MaxHold_elapses()
    {
        await using var leadership = await Locks.Election("billing", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) })
            .CampaignAsync("server-1").WithPatience();

        await Provider.PassAsync(TimeSpan.FromSeconds(2.2));

        await leadership.Lost.CancelledAsync();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
        await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("still here").AsTask().WithPatience());
    }

    [Fact]
    public async Task Detached_leadership_keeps_its_value_with_a_greater_token_until_it_is_released()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithPatience();
        var handle = await leadership.DetachAsync(TimeSpan.FromSeconds(20)).WithPatience();

        var detached = OtherLocks.Attach(handle);
        var leader = (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldNotBeNull();
        (leader.Value, leader.FencingToken).ShouldBe(("server-1", detached.FencingToken));
        leader.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        (await detached.RenewAsync().WithPatience()).ShouldBeTrue();
        await (await detached.HoldAsync().WithPatience()).DetachAsync().WithPatience();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBe(leader);

        (await detached.ReleaseAsync().WithPatience()).ShouldBeTrue();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
    }

    [TimedFact]
    public async Task Detached_leadership_that_is_not_renewed_expires()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithPatience();
        await leadership.DetachAsync(TimeSpan.FromSeconds(3)).WithPatience();
        await using var observer = new Observer(OtherLocks.Election("billing"));
        await observer.UntilObservedAsync("server-1");

        await Provider.PassAsync(TimeSpan.FromSeconds(3.1));

        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
        await observer.UntilObservedAsync(null);
    }
}
