using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    [Fact]
    public async Task Any_provider_can_proclaim_through_the_handle_of_a_leadership()
    {
        var handle = await (await Locks.Election("billing").CampaignAsync("starting").WithPatience()).DetachAsync(TimeSpan.FromSeconds(20)).WithPatience();
        var before = await Locks.Election("billing").GetLeaderAsync().WithPatience();

        (await Leadership(OtherLocks, handle).ProclaimAsync("ready").WithPatience()).ShouldBeTrue();
        (await Leadership(Locks, handle).ProclaimAsync("busy").WithPatience()).ShouldBeTrue();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBe(before! with { Value = "busy" });
        (await Locks.Attach(handle).ReleaseAsync().WithPatience()).ShouldBeTrue();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
    }

    [Fact]
    public async Task Detached_leadership_enforces_the_same_value_limits_as_a_leader()
    {
        var handle = await (await Locks.Election("billing").CampaignAsync("a").WithPatience()).DetachAsync(TimeSpan.FromSeconds(20)).WithPatience();
        var leadership = Leadership(OtherLocks, handle);

        (await Should.ThrowAsync<ArgumentException>(() => leadership.ProclaimAsync(MaxLengthValue + "x").WithPatience()))
            .Message.ShouldContain("65,536 bytes of UTF-8; this one has 65537");
        (await Should.ThrowAsync<ArgumentNullException>(() => leadership.ProclaimAsync(null!).WithPatience())).ParamName.ShouldBe("value");
        (await leadership.ProclaimAsync(MaxLengthValue).WithPatience()).ShouldBeTrue();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience())!.Value.ShouldBe(MaxLengthValue);
    }

    [Fact]
    public async Task Proclaiming_through_the_handle_of_a_released_leadership_returns_false()
    {
        var handle = await (await Locks.Election("billing").CampaignAsync("first").WithPatience()).DetachAsync(TimeSpan.FromSeconds(20)).WithPatience();
        (await Locks.Attach(handle).ReleaseAsync().WithPatience()).ShouldBeTrue();

        (await Leadership(OtherLocks, handle).ProclaimAsync("still here").WithPatience()).ShouldBeFalse();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience()).ShouldBeNull();
        await using var successor = await Locks.Election("billing").CampaignAsync("second").WithPatience();
        (await Leadership(OtherLocks, handle).ProclaimAsync("still here").WithPatience()).ShouldBeFalse();
        (await Locks.Election("billing").GetLeaderAsync().WithPatience())!.Value.ShouldBe("second");
    }

    [Fact]
    public async Task Handle_of_a_mutex_does_not_attach_as_a_leadership()
    {
        var handle = await (await Locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithPatience()).DetachAsync(TimeSpan.FromSeconds(20)).WithPatience();

        OtherLocks.Attach(handle).ShouldNotBeAssignableTo<IDetachedLeadership>();
    }

    private static IDetachedLeadership Leadership(ILockProvider locks, LeaseHandle handle) => locks.Attach(handle).ShouldBeAssignableTo<IDetachedLeadership>()!;
}
