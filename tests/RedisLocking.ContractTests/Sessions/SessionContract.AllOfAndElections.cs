using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Sessions;

public abstract partial class SessionContract<TFixture>
{
    [TimedFact]
    public async Task Session_AllOf_acquires_all_locks_or_none()
    {
        await using var session = await OpenAsync();
        var both = session.AllOf(session.Mutex("b"), session.Mutex("a"));

        var lease = await both.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
        (await OtherLocks.Mutex("a").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        // While "b" is held, the attempt fails and leaves "a" free.
        var holder = await OtherLocks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await both.TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await (await OtherLocks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();

        // A call with a wait acquires both locks after "b" is released.
        var waiting = both.AcquireAsync(LongWait).AsTask();
        await Provider.PassAsync(ShortWait);
        await holder.DisposeAsync();
        await using var next = await waiting.WithTestTimeout();
        next.Parts.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Composite_session_lease_is_lost_when_the_session_closes()
    {
        var session = await OpenAsync();
        var both = session.AllOf(session.Mutex("a"), session.Mutex("b"));
        var lease = await both.AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await session.CloseAsync().AsTask().WithTestTimeout();

        Should.Throw<LockLostException>(lease.ThrowIfLost);
        await (await OtherLocks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(async () => await both.TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<ObjectDisposedException>(async () => await both.AcquireAsync(LongWait).WithTestTimeout());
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
        var leadership = await session.Election("billing").CampaignAsync("first").WithTestTimeout();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("first");
        await leadership.ProclaimAsync("still first").AsTask().WithTestTimeout();
        var next = OtherLocks.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);
        next.IsCompleted.ShouldBeFalse();

        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var successor = await next.WithTestTimeout();
        successor.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        await leadership.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(leadership.ThrowIfLost).Message.ShouldContain("session was closed");
        Should.Throw<ObjectDisposedException>(() => session.Election("billing"));
    }

    [TimedFact]
    public async Task Two_candidates_of_one_session_lead_one_after_the_other()
    {
        await using var session = await OpenAsync();
        var first = await session.Election("billing").CampaignAsync("first").WithTestTimeout();
        (await session.Election("billing").TryCampaignAsync("second", TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
        var waiting = session.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);
        waiting.IsCompleted.ShouldBeFalse();

        (await first.ResignAsync().WithTestTimeout()).ShouldBeTrue();

        var second = await waiting.WithTestTimeout();
        second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
        await second.ResignAsync().WithTestTimeout();
        await using var third = (await session.Election("billing").TryCampaignAsync("third", TimeSpan.Zero).WithTestTimeout()).ShouldNotBeNull();
    }

    [TimedFact]
    public async Task Closing_a_session_fails_its_pending_campaign()
    {
        await using var leader = await OtherLocks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var session = await OpenAsync();
        var campaign = session.Election("billing").CampaignAsync("second").AsTask();
        await Provider.PassAsync(ShortWait);

        await session.CloseAsync().AsTask().WithTestTimeout();

        await Should.ThrowAsync<ObjectDisposedException>(() => campaign.WithTestTimeout());
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("first");
    }

    [Fact]
    public async Task Session_leadership_can_be_resigned_individually_but_not_detached()
    {
        await using var session = await OpenAsync();
        var leadership = await session.Election("billing").CampaignAsync("first").WithTestTimeout();
        await Should.ThrowAsync<NotSupportedException>(async () => await leadership.DetachAsync());

        (await leadership.ResignAsync().WithTestTimeout()).ShouldBeTrue();

        session.Lost.IsCancellationRequested.ShouldBeFalse();
        await using var next = await OtherLocks.Election("billing").TryCampaignAsync("second", TimeSpan.Zero).WithTestTimeout();
        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task Session_uses_the_provider_TTL_by_default()
    {
        await using var session = await Locks.OpenSessionAsync().AsTask().WithTestTimeout();
        session.Ttl.ShouldBe(Provider.Ttl);
    }
}
