using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Elections;

/// <summary>Verifies that the faults that TestLocks injects into locks also apply to elections.</summary>
[Tier.Unit]
public sealed class ElectionTests : IDisposable
{
    private const string NoLeader = "-";

    private static readonly TimeSpan NoWait = TimeSpan.Zero;

    private readonly FakeTimeProvider _time = new();
    private readonly TestLocks _locks;

    public ElectionTests() => _locks = new TestLocks(_time);

    private IElection Billing => _locks.Election("billing");

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Leadership_appears_in_Held_and_History()
    {
        await using (var leadership = await Billing.CampaignAsync("server-1").WithTestTimeout())
        {
            _locks.Held.ShouldBe([new LockName("billing")]);
            _locks.History.ShouldHaveSingleItem().Token.ShouldBe(leadership.FencingToken);
        }

        _locks.Held.ShouldBeEmpty();
        _locks.History.Select(lockEvent => lockEvent.Kind).ShouldBe([LockEventKind.Acquired, LockEventKind.Released]);
    }

    [Fact]
    public async Task Hold_simulates_another_leader_until_it_is_disposed()
    {
        var otherHolder = _locks.Hold("billing");

        (await Billing.TryCampaignAsync("server-1", NoWait).WithTestTimeout()).ShouldBeNull();
        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("somebody else");
        var waiting = Billing.CampaignAsync("server-1").AsTask();
        waiting.IsCompleted.ShouldBeFalse();
        otherHolder.Dispose();

        await using var leadership = await waiting.WithTestTimeout();
        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("server-1");
        _locks.History.Select(lockEvent => lockEvent.Kind).ShouldBe([LockEventKind.Refused, LockEventKind.Acquired]);
    }

    [Fact]
    public async Task Observer_sees_the_leader_that_Hold_simulates()
    {
        using var otherHolder = _locks.Hold("billing");
        await using var changes = Billing.ObserveAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);

        (await changes.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();

        changes.Current.Leader.ShouldNotBeNull().Value.ShouldBe("somebody else");
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lose_revokes_the_leadership_and_the_next_candidate_leads()
    {
        var candidate = Billing;
        await using var first = await candidate.CampaignAsync("first").WithTestTimeout();
        var secondCampaign = Billing.CampaignAsync("second").AsTask();

        _locks.Lose("billing");

        first.Lost.IsCancellationRequested.ShouldBeTrue();
        (await Should.ThrowAsync<LockLostException>(() => first.ProclaimAsync("still here").AsTask().WithTestTimeout()))
            .Message.ShouldContain("the test revoked it");
        await using var successor = await secondCampaign.WithTestTimeout();
        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("second");

        // The previous leader can campaign again, but finds the successor leading.
        (await candidate.TryCampaignAsync("again", NoWait).WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task LoseWhenGranted_revokes_a_leadership_immediately()
    {
        using var loss = _locks.LoseWhenGranted("billing");

        await using var leadership = await Billing.CampaignAsync("server-1").WithTestTimeout();

        leadership.Lost.IsCancellationRequested.ShouldBeTrue();
        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Fail_makes_campaigning_proclaiming_and_reading_the_leader_throw()
    {
        await using var leadership = await Billing.CampaignAsync("server-1").WithTestTimeout();
        using (_locks.Fail("billing"))
        {
            await Should.ThrowAsync<LockUnavailableException>(() => Billing.CampaignAsync("server-2").WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => leadership.ProclaimAsync("server-2").AsTask().WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => Billing.GetLeaderAsync().WithTestTimeout());
            leadership.ThrowIfLost();
        }

        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("server-1");
        _locks.History.Select(lockEvent => lockEvent.Kind)
            .ShouldBe([LockEventKind.Acquired, LockEventKind.Unavailable, LockEventKind.Unavailable, LockEventKind.Unavailable]);
    }

    [Fact]
    public async Task Observer_receives_nothing_during_an_outage_and_then_receives_the_current_state()
    {
        await using var changes = Billing.ObserveAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);
        (await ReadNextLeaderAsync(changes)).ShouldBe(NoLeader);
        await using var first = await Billing.CampaignAsync("first").WithTestTimeout();
        (await ReadNextLeaderAsync(changes)).ShouldBe("first");
        var waiting = Billing.CampaignAsync("second").AsTask();
        var outage = _locks.Fail("billing");
        var nextChange = changes.MoveNextAsync().AsTask();

        _locks.Lose("billing");
        await using var second = await waiting.WithTestTimeout();
        nextChange.IsCompleted.ShouldBeFalse();
        outage.Dispose();

        (await nextChange.WithTestTimeout()).ShouldBeTrue();
        changes.Current.Leader.ShouldNotBeNull().Value.ShouldBe("second");
        changes.Current.Previous.ShouldNotBeNull().Value.ShouldBe("first");
    }

    [Fact]
    public async Task Delay_counts_toward_the_wait_of_a_campaign()
    {
        await using var leadership = await Billing.CampaignAsync("first").WithTestTimeout();
        using var slow = _locks.Delay("billing", TimeSpan.FromSeconds(2));
        var campaign = Billing.TryCampaignAsync("second", TimeSpan.FromSeconds(3)).AsTask();

        // The delay uses 2 of the 3 seconds, so the campaign times out 1 second after it.
        _time.Advance(TimeSpan.FromSeconds(2));
        _time.Advance(TimeSpan.FromSeconds(1));

        (await campaign.WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Detached_leadership_is_held_until_it_expires_and_can_proclaim_except_during_an_outage()
    {
        var leadership = await Billing.CampaignAsync("first").WithTestTimeout();
        var handle = await leadership.DetachAsync(TimeSpan.FromSeconds(30)).WithTestTimeout();
        var detached = (IDetachedLeadership)_locks.Attach(handle);

        (await detached.ProclaimAsync("second").WithTestTimeout()).ShouldBeTrue();
        (await Billing.GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("second");
        using (_locks.Fail("billing"))
            await Should.ThrowAsync<LockUnavailableException>(() => detached.ProclaimAsync("third").WithTestTimeout());
        _locks.Held.ShouldBe([new LockName("billing")]);

        _time.Advance(TimeSpan.FromSeconds(31));
        (await detached.ProclaimAsync("late").WithTestTimeout()).ShouldBeFalse();
        _locks.Held.ShouldBeEmpty();
        _locks.History.Select(lockEvent => lockEvent.Kind)
            .ShouldBe([LockEventKind.Acquired, LockEventKind.Detached, LockEventKind.Unavailable, LockEventKind.Lost]);
    }

    private static async Task<string> ReadNextLeaderAsync(IAsyncEnumerator<LeadershipChange> changes)
    {
        (await changes.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        return changes.Current.Leader?.Value ?? NoLeader;
    }
}
