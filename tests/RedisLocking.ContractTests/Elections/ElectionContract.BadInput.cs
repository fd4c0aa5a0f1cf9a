using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    // Each character takes two bytes in UTF-8.
    private static readonly string MaxLengthValue = new('ü', IElection.MaxValueBytes / 2);

    [Fact]
    public async Task Leader_value_can_be_empty_or_up_to_64_KB_and_contain_any_character()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync(MaxLengthValue).WithTestTimeout();

        (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe(MaxLengthValue);
        foreach (var value in new[] { "", " ", "a\0b\r\n'\"}{", "𝄞 ✓" })
        {
            await leadership.ProclaimAsync(value).AsTask().WithTestTimeout();
            (await OtherLocks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe(value);
        }
    }

    [Fact]
    public async Task Leader_value_that_is_too_long_or_invalid_Unicode_is_rejected()
    {
        (await Should.ThrowAsync<ArgumentException>(() => Locks.Election("billing").CampaignAsync(MaxLengthValue + "x").WithTestTimeout()))
            .Message.ShouldContain("65,536 bytes of UTF-8; this one has 65537");
        (await Should.ThrowAsync<ArgumentException>(() => Locks.Election("billing").CampaignAsync("a\uD800").WithTestTimeout()))
            .Message.ShouldContain("index 1");
        (await Should.ThrowAsync<ArgumentNullException>(() => Locks.Election("billing").CampaignAsync(null!).WithTestTimeout())).ParamName.ShouldBe("value");
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();

        await using var leadership = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();
        (await Should.ThrowAsync<ArgumentException>(() => leadership.ProclaimAsync(MaxLengthValue + "x").AsTask().WithTestTimeout()))
            .ParamName.ShouldBe("value");
        leadership.Value.ShouldBe("a");
    }

    [Fact]
    public async Task Candidate_cannot_campaign_while_it_is_already_campaigning_or_leading()
    {
        var candidate = Locks.Election("billing");
        await using var leadership = await candidate.CampaignAsync("a").WithTestTimeout();
        (await Should.ThrowAsync<InvalidOperationException>(() => candidate.CampaignAsync("b").WithTestTimeout()))
            .Message.ShouldContain("already leads election 'billing'");

        using var cancellation = new CancellationTokenSource();
        var waitingCandidate = OtherLocks.Election("billing");
        var campaign = waitingCandidate.CampaignAsync("c", cancellation.Token).AsTask();
        (await Should.ThrowAsync<InvalidOperationException>(() => waitingCandidate.CampaignAsync("d").WithTestTimeout()))
            .Message.ShouldContain("already campaigning");
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => campaign.WithTestTimeout());
    }

    [Fact]
    public async Task Campaign_rejects_a_negative_wait_but_accepts_an_infinite_one()
    {
        var candidate = Locks.Election("billing");

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => candidate.TryCampaignAsync("a", TimeSpan.FromMilliseconds(-2)).WithTestTimeout()))
            .Message.ShouldContain("must be 0 or more, or Timeout.InfiniteTimeSpan");
        await using var leadership = (await candidate.TryCampaignAsync("a", Timeout.InfiniteTimeSpan).WithTestTimeout()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Leader_cannot_proclaim_after_resigning()
    {
        var leadership = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();
        await leadership.ResignAsync().WithTestTimeout();

        (await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("b").AsTask().WithTestTimeout())).Message.ShouldContain("was released");
        (await Locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Name_that_is_held_as_a_mutex_cannot_be_used_for_an_election()
    {
        await using var mutex = await Locks.Mutex("billing").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            var election = locks.Election("billing");
            Func<Task>[] calls =
            [
                () => election.GetLeaderAsync().WithTestTimeout(),
                () => election.CampaignAsync("a").WithTestTimeout(),
                () => new RecordingObserver(election).Completion.WithTestTimeout(),
            ];
            foreach (var call in calls)
            {
                (await Should.ThrowAsync<LockUnavailableException>(call))
                    .Message.ShouldContain("'billing' is held as a mutex but was requested as an election. Use a different name for each lock type");
            }
        }
    }

    [Fact]
    public async Task Name_that_has_a_leader_cannot_be_used_for_another_lock_kind()
    {
        await using var leadership = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("billing").TryAcquireAsync().WithTestTimeout()))
                .Message.ShouldContain("is held as an election but was requested as a mutex");
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("billing").AcquireAsync(LongWait).WithTestTimeout()))
                .Message.ShouldContain("is held as an election");
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.WriteLock("billing").TryAcquireAsync().WithTestTimeout()))
                .Message.ShouldContain("is held as an election but was requested as a reader-writer lock");
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.Semaphore("billing", 3).TryAcquireAsync().WithTestTimeout()))
                .Message.ShouldContain("is held as an election but was requested as a semaphore");
        }

        leadership.ThrowIfLost();
    }

    [Fact]
    public void Election_rejects_a_null_name() => Should.Throw<ArgumentNullException>(() => Locks.Election(null!)).ParamName.ShouldBe("name");
}
