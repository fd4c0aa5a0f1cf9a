using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    [Fact]
    public async Task Any_provider_can_proclaim_through_the_handle_of_a_leadership()
    {
        var original = await Locks.Election("billing").CampaignAsync("starting").WithTestTimeout();
        var handle = await original.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();
        var before = await Locks.Election("billing").GetLeaderAsync().WithTestTimeout();

        (await AttachLeadership(OtherLocks, handle).ProclaimAsync("ready").WithTestTimeout()).ShouldBeTrue();
        (await AttachLeadership(Locks, handle).ProclaimAsync("busy").WithTestTimeout()).ShouldBeTrue();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBe(before! with { Value = "busy" });
        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Detached_leadership_enforces_the_same_value_limits_as_a_leader()
    {
        var original = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();
        var handle = await original.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();
        var leadership = AttachLeadership(OtherLocks, handle);

        (await Should.ThrowAsync<ArgumentException>(() => leadership.ProclaimAsync(MaxLengthValue + "x").WithTestTimeout()))
            .Message.ShouldContain("65,536 bytes of UTF-8; this one has 65537");
        (await Should.ThrowAsync<ArgumentNullException>(() => leadership.ProclaimAsync(null!).WithTestTimeout())).ParamName.ShouldBe("value");
        (await leadership.ProclaimAsync(MaxLengthValue).WithTestTimeout()).ShouldBeTrue();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe(MaxLengthValue);
    }

    [Fact]
    public async Task Proclaiming_through_the_handle_of_a_released_leadership_returns_false()
    {
        var original = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var handle = await original.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();
        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await AttachLeadership(OtherLocks, handle).ProclaimAsync("still here").WithTestTimeout()).ShouldBeFalse();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await using var successor = await Locks.Election("billing").CampaignAsync("second").WithTestTimeout();
        (await AttachLeadership(OtherLocks, handle).ProclaimAsync("still here").WithTestTimeout()).ShouldBeFalse();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("second");
    }

    [Fact]
    public async Task Handle_of_a_mutex_does_not_attach_as_a_leadership()
    {
        var original = await Locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();

        OtherLocks.Attach(handle).ShouldNotBeAssignableTo<IDetachedLeadership>();
    }

    private static IDetachedLeadership AttachLeadership(ILockProvider locks, LeaseHandle handle) =>
        locks.Attach(handle).ShouldBeAssignableTo<IDetachedLeadership>()!;
}
