using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

/// <summary>Defines the contract of elections. This file covers leading, and the other files cover loss, detaching, observing, and invalid input.</summary>
public abstract partial class ElectionContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Election_has_no_leader_before_the_first_campaign()
    {
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Only_candidate_becomes_the_leader_and_every_provider_sees_its_value()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            var leader = (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull();
            leader.Value.ShouldBe("server-1");
            leader.FencingToken.ShouldBe(leadership.FencingToken);
            leader.Since.ShouldBeGreaterThan(DateTimeOffset.UnixEpoch);
        }

        leadership.Name.ShouldBe(new LockName("billing"));
        leadership.Value.ShouldBe("server-1");
        leadership.Lost.IsCancellationRequested.ShouldBeFalse();
        leadership.ThrowIfLost();
    }

    [Fact]
    public async Task Leader_can_proclaim_a_new_value_without_changing_its_token()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("starting").WithTestTimeout();
        var before = await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout();

        await leadership.ProclaimAsync("ready").AsTask().WithTestTimeout();

        leadership.Value.ShouldBe("ready");
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBe(before! with { Value = "ready" });
    }

    [Fact]
    public async Task Last_of_many_concurrent_proclamations_determines_the_value()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("-").WithTestTimeout();

        await Task.WhenAll(Enumerable.Range(1, 64).Select(number => leadership.ProclaimAsync($"{number}").AsTask())).WithTestTimeout();

        leadership.Value.ShouldBe("64");
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("64");
    }

    [Fact]
    public async Task Resigning_hands_off_the_leadership_to_a_waiting_candidate_with_a_greater_token()
    {
        var first = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var second = OtherLocks.Election("billing").CampaignAsync("second").AsTask();
        await WaitForCandidatesAsync(1);

        (await first.ResignAsync().WithTestTimeout()).ShouldBeTrue();
        await using var successor = await second.WithTestTimeout();

        successor.FencingToken.ShouldBeGreaterThan(first.FencingToken);
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("second");
    }

    [Fact]
    public async Task Candidates_lead_in_arrival_order()
    {
        var leader = await Locks.Election("billing").CampaignAsync("0").WithTestTimeout();
        var candidates = new List<Task<ILeadership>>();
        for (var number = 1; number <= 5; number++)
            candidates.Add(OtherLocks.Election("billing").CampaignAsync($"{number}").AsTask());

        var leaderValues = new List<string>();
        foreach (var candidate in candidates)
        {
            await leader.DisposeAsync();
            leader = await candidate.WithTestTimeout();
            leaderValues.Add(leader.Value);
        }

        await leader.DisposeAsync();
        leaderValues.ShouldBe(["1", "2", "3", "4", "5"]);
    }

    [Fact]
    public async Task Resigning_removes_the_leader_value()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();

        await leadership.DisposeAsync();

        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();

        // Resigning again returns the result of the first resignation.
        (await leadership.ResignAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Canceled_candidate_leaves_the_queue()
    {
        var first = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var candidate = OtherLocks.Election("billing");
        var second = candidate.CampaignAsync("second", cancellation.Token).AsTask();
        await WaitForCandidatesAsync(1);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => second.WithTestTimeout());
        await WaitForCandidatesAsync(0);
        await first.DisposeAsync();

        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await using var again = await candidate.CampaignAsync("again").WithTestTimeout();
    }

    [Fact]
    public async Task Campaign_without_a_wait_succeeds_only_if_there_is_no_leader()
    {
        var candidate = OtherLocks.Election("billing");
        var first = (await Locks.Election("billing").TryCampaignAsync("first", TimeSpan.Zero).WithTestTimeout()).ShouldNotBeNull();

        (await candidate.TryCampaignAsync("second", TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("first");
        await first.DisposeAsync();

        await using var second = (await candidate.TryCampaignAsync("second", TimeSpan.Zero).WithTestTimeout()).ShouldNotBeNull();
        second.Value.ShouldBe("second");
        second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("second");
    }

    [TimedFact]
    public async Task Candidate_whose_wait_expires_leaves_the_queue()
    {
        await using var first = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var second = OtherLocks.Election("billing").TryCampaignAsync("second", TimeSpan.FromSeconds(2)).AsTask();
        await WaitForCandidatesAsync(1);

        await Provider.PassAsync(TimeSpan.FromSeconds(2.1));

        (await second.WithTestTimeout()).ShouldBeNull();
        await WaitForCandidatesAsync(0);
    }

    [Fact]
    public async Task A_candidate_leads_within_its_wait_when_the_leader_resigns()
    {
        var first = await Locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var second = OtherLocks.Election("billing").TryCampaignAsync("second", LongWait).AsTask();
        await WaitForCandidatesAsync(1);

        await first.DisposeAsync();

        await using var successor = (await second.WithTestTimeout()).ShouldNotBeNull();
        successor.Value.ShouldBe("second");
    }

    [Fact]
    public async Task Candidate_can_campaign_again_after_resigning()
    {
        var candidate = Locks.Election("billing");
        var tokens = new List<FencingToken>();
        for (var round = 0; round < 10; round++)
        {
            await using var leadership = await candidate.CampaignAsync($"{round}").WithTestTimeout();
            tokens.Add(leadership.FencingToken);
        }

        tokens.ShouldBe(tokens.Distinct().Order());
    }

    [Fact]
    public async Task Elections_with_different_names_are_independent()
    {
        await using var billing = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();

        // These names resemble the Redis key that stores the leader of "billing".
        await using var similarElection = await Locks.Election("billing:leader").CampaignAsync("b").WithTestTimeout();
        await using var similarMutex = await Locks.Mutex("{billing}:leader").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("a");
        (await OtherLocks.Election("billing:leader").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("b");
    }

    [Fact]
    public async Task Administration_reports_a_leadership_as_an_election()
    {
        await using var leadership = await Locks.Election("billing", new LeaseOptions { Owner = "server-1" }).CampaignAsync("a").WithTestTimeout();

        var seen = (await OtherAdministration.FindAsync("billing").WithTestTimeout()).ShouldNotBeNull();
        seen.Type.ShouldBe(LockType.Election);
        seen.HolderCount.ShouldBe(1);
        seen.Holders[0].Owner.ShouldBe("server-1");
    }

    private Task WaitForCandidatesAsync(int count) => Eventually.BecomesTrueAsync(
        async () => (await Administration.FindAsync("billing"))?.Waiters == count,
        $"{count} candidates are waiting");
}
