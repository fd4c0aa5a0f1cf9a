using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Sessions;

public abstract partial class SessionContract<TFixture>
{
    [TimedFact]
    public async Task Session_AllOf_acquires_all_locks_or_none()
    {
        await using var session = await OpenAsync();
        var both = session.AllOf(session.Mutex("b"), session.Mutex("a"));

        var lease = await both.AcquireAsync(TimeSpan.Zero).WithPatience();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
        (await OtherLocks.Mutex("a").TryAcquireAsync().WithPatience()).ShouldBeNull();
        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();

        var holder = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithPatience();
        (await both.TryAcquireAsync().WithPatience()).ShouldBeNull();
        await (await OtherLocks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithPatience()).DisposeAsync();

        var waiting = both.AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);
        await holder.DisposeAsync();
        await using var next = await waiting.WithPatience();
        next.Parts.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Composite_session_lease_is_lost_when_the_session_closes()
    {
        var session = await OpenAsync();
        var both = session.AllOf(session.Mutex("a"), session.Mutex("b"));
        var lease = await both.AcquireAsync(TimeSpan.Zero).WithPatience();

        await session.CloseAsync().AsTask().WithPatience();

        Should.Throw<LockLostException>(lease.ThrowIfLost);
        await (await OtherLocks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero).WithPatience()).DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(async () => await both.TryAcquireAsync().WithPatience());
        await Should.ThrowAsync<ObjectDisposedException>(async () => await both.AcquireAsync(LongWait).WithPatience());
        Should.Throw<ObjectDisposedException>(() => session.AllOf(both));
    }

    [Fact]
    public async Task Session_AllOf_accepts_only_locks_of_that_session()
    {
        await using var session = await OpenAsync();
        await using var other = await OpenAsync();

        Should.Throw<ArgumentException>(() => session.AllOf(session.Mutex("a"), Locks.Mutex("b")))
            .Message.ShouldContain("Lock 'b' belongs to another provider or session");
        Should.Throw<ArgumentException>(() => session.AllOf(other.Mutex("a"))).Message.ShouldContain("Lock 'a'");
    }

    [TimedFact]
    public async Task A_leader_leads_until_its_session_is_closed()
    {
        var session = await OpenAsync();
        var leadership = await session.Election("billing").CampaignAsync("first").WithPatience();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithPatience())!.Value.ShouldBe("first");
        await leadership.ProclaimAsync("still first").AsTask().WithPatience();
        var next = OtherLocks.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);
        next.IsCompleted.ShouldBeFalse();

        (await session.CloseAsync().WithPatience()).ShouldBeTrue();

        await using var successor = await next.WithPatience();
        successor.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        await leadership.Lost.CancelledAsync();
        Should.Throw<LockLostException>(leadership.ThrowIfLost).Message.ShouldContain("session was closed");
        Should.Throw<ObjectDisposedException>(() => session.Election("billing"));
    }

    [TimedFact]
    public async Task Two_candidates_of_one_session_lead_one_after_the_other()
    {
        await using var session = await OpenAsync();
        var first = await session.Election("billing").CampaignAsync("first").WithPatience();
        (await session.Election("billing").TryCampaignAsync("second", TimeSpan.Zero).WithPatience()).ShouldBeNull();
        var waiting = session.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);
        waiting.IsCompleted.ShouldBeFalse();

        (await first.ResignAsync().WithPatience()).ShouldBeTrue();

        var second = await waiting.WithPatience();
        second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
        await second.ResignAsync().WithPatience();
        await using var third = (await session.Election("billing").TryCampaignAsync("third", TimeSpan.Zero).WithPatience()).ShouldNotBeNull();
    }

    [TimedFact]
    public async Task Closing_a_session_fails_its_pending_campaign()
    {
        await using var leads = await OtherLocks.Election("billing").CampaignAsync("first").WithPatience();
        var session = await OpenAsync();
        var campaign = session.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);

        await session.CloseAsync().AsTask().WithPatience();

        await Should.ThrowAsync<ObjectDisposedException>(() => campaign.WithPatience());
        (await Locks.Election("billing").GetLeaderAsync().WithPatience())!.Value.ShouldBe("first");
    }

    [Fact]
    public async Task Session_leadership_can_be_resigned_individually_but_not_detached()
    {
        await using var session = await OpenAsync();
        var leadership = await session.Election("billing").CampaignAsync("first").WithPatience();
        await Should.ThrowAsync<NotSupportedException>(async () => await leadership.DetachAsync());

        (await leadership.ResignAsync().WithPatience()).ShouldBeTrue();

        session.Lost.IsCancellationRequested.ShouldBeFalse();
        await using var next = await OtherLocks.Election("billing").TryCampaignAsync("second", TimeSpan.Zero).WithPatience();
        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task Session_uses_the_provider_TTL_by_default()
    {
        await using var session = await Locks.OpenSessionAsync().AsTask().WithPatience();
        session.Ttl.ShouldBe(Provider.Ttl);
    }
}
