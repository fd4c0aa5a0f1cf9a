using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>Tests the loss of a session that holds a leadership or multiple locks.</summary>
[Tier.Redis]
public sealed class LostLeaderTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan ShortTime = TimeSpan.FromSeconds(1.5);

    private Peer _here = null!;
    private Peer _elsewhere = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _here = DisposeAfterTest(await Peer.OpenAsync(Server));
        _elsewhere = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    [Tier.System]
    public async Task Leader_detects_its_lost_session_and_the_next_candidate_leads_after_the_session_is_closed()
    {
        var session = await _here.Locks.OpenSessionAsync(TimeSpan.FromMinutes(3)).AsTask().WithTestTimeout();
        var leadership = await session.Election("billing").CampaignAsync("first").WithTestTimeout();
        var campaign = _elsewhere.Locks.Election("billing").CampaignAsync("second").AsTask();

        await Server.DeleteSessionAsync();

        // An acquire attempt makes the process detect the loss before its next renewal.
        await Should.ThrowAsync<LockLostException>(async () => await session.Mutex("any").TryAcquireAsync().WithTestTimeout());
        await leadership.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(leadership.ThrowIfLost).Message.ShouldContain("its session is over");
        await Should.ThrowAsync<LockLostException>(async () => await session.Election("billing").CampaignAsync("again").WithTestTimeout());
        campaign.IsCompleted.ShouldBeFalse();

        (await session.CloseAsync().WithTestTimeout()).ShouldBeFalse();

        await using var next = await campaign.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
    }

    [Fact]
    [Tier.System]
    public async Task Next_candidate_leads_when_a_session_is_closed_while_its_provider_closes()
    {
        var session = await _here.Locks.OpenSessionAsync(TimeSpan.FromMinutes(3)).AsTask().WithTestTimeout();
        var leadership = await session.Election("billing").CampaignAsync("first").WithTestTimeout();
        var campaign = _elsewhere.Locks.Election("billing").CampaignAsync("second").AsTask();

        var closing = _here.Locks.DisposeAsync().AsTask();
        await leadership.Lost.WaitForCancellationAsync();
        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await campaign.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(leadership.FencingToken);
        await closing.WithTestTimeout();
    }

    [Fact]
    public async Task AllOf_in_a_lost_session_throws_and_leaves_the_locks_free()
    {
        await using var session = await _here.Locks.OpenSessionAsync(TimeSpan.FromMinutes(3)).AsTask().WithTestTimeout();
        var both = session.AllOf(session.Mutex("a"), session.Mutex("b"));
        await (await both.AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();

        await Server.DeleteSessionAsync();

        await Should.ThrowAsync<LockLostException>(async () => await both.TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<LockLostException>(async () => await both.AcquireAsync(ShortTime).WithTestTimeout());
        await using var next = await _elsewhere.Locks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task The_key_of_a_leader_has_the_TTL_of_its_session()
    {
        // This TTL is shorter than the provider's default, but doesn't expire on a busy machine.
        var sessionTtl = TimeSpan.FromSeconds(15);
        await using var session = await _here.Locks.OpenSessionAsync(sessionTtl).AsTask().WithTestTimeout();
        await session.Election("billing").CampaignAsync("first").WithTestTimeout();

        (await Server.CliAsync("PTTL", "locks:{billing}")).Number.ShouldBeInRange(1, (long)sessionTtl.TotalMilliseconds);
        (await _elsewhere.Locks.Election("billing").TryCampaignAsync("second", TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
    }
}
