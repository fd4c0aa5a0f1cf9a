using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Elections;

public abstract partial class ElectionContract<TFixture>
{
    [Fact]
    public async Task Observer_first_receives_the_current_leader()
    {
        await using var early = new RecordingObserver(OtherLocks.Election("billing"));
        await early.WaitUntilObservedAsync(null);

        await using var leadership = await Locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();
        await using var late = new RecordingObserver(OtherLocks.Election("billing"));
        await late.WaitUntilObservedAsync("server-1");
        await early.WaitUntilObservedAsync("server-1");

        late.Changes.ShouldHaveSingleItem().Previous.ShouldBeNull();
        early.Values.ShouldBe("- server-1");
    }

    [Fact]
    public async Task Observers_are_notified_of_new_leaders_new_values_and_resignations()
    {
        await using var localObserver = new RecordingObserver(Locks.Election("billing"));
        await using var otherObserver = new RecordingObserver(OtherLocks.Election("billing"));
        await localObserver.WaitUntilObservedAsync(null);
        await otherObserver.WaitUntilObservedAsync(null);

        var first = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();
        await WaitForBothObserversAsync("a");
        await first.ProclaimAsync("a2").AsTask().WithTestTimeout();
        await WaitForBothObserversAsync("a2");
        await first.ResignAsync().WithTestTimeout();
        await WaitForBothObserversAsync(null);
        await using var second = await OtherLocks.Election("billing").CampaignAsync("b").WithTestTimeout();
        await WaitForBothObserversAsync("b");

        localObserver.Values.ShouldBe("- a a2 - b");
        otherObserver.Values.ShouldBe("- a a2 - b");
        otherObserver.Changes.Select(change => change.IsOtherLeader).ShouldBe([false, true, false, true, true]);

        async Task WaitForBothObserversAsync(string? value)
        {
            await localObserver.WaitUntilObservedAsync(value);
            await otherObserver.WaitUntilObservedAsync(value);
        }
    }

    [Fact]
    public async Task Observed_changes_are_in_order_and_end_with_the_latest_state()
    {
        await using var observer = new RecordingObserver(OtherLocks.Election("billing"));
        var actual = new List<string>();

        // Change the state as fast as possible, so that some states are replaced before they can be reported.
        for (var round = 0; round < 40; round++)
        {
            var leadership = await Locks.Election("billing").CampaignAsync($"{round}.0").WithTestTimeout();
            actual.Add($"{round}.0");
            for (var change = 1; change <= 3; change++)
            {
                actual.Add($"{round}.{change}");
                await leadership.ProclaimAsync($"{round}.{change}").AsTask().WithTestTimeout();
            }

            await leadership.ResignAsync().WithTestTimeout();
            actual.Add("-");
        }

        await using var last = await Locks.Election("billing").CampaignAsync("last").WithTestTimeout();
        actual.Add("last");
        await observer.WaitUntilObservedAsync("last");

        var tokens = observer.Changes.Select(change => change.Leader?.FencingToken).OfType<FencingToken>().ToList();
        tokens.ShouldBe(tokens.Order());

        // "-" represents no leader. The observer might have started before the first campaign, so skip that initial state.
        var observed = observer.Changes.Select(change => change.Leader?.Value ?? "-").SkipWhile(value => value == "-").ToList();
        IsSubsequence(observed, actual).ShouldBeTrue($"The observed states didn't occur in this order: {string.Join(' ', observed)}");
        observed.Zip(observed.Skip(1)).ShouldAllBe(pair => pair.First != pair.Second);
    }

    [Fact]
    public async Task Observer_is_notified_when_the_leadership_is_force_released()
    {
        await using var observer = new RecordingObserver(OtherLocks.Election("billing"));
        await using var leadership = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();
        await observer.WaitUntilObservedAsync("a");

        await Administration.ForceReleaseAsync("billing").WithTestTimeout();
        await observer.WaitUntilObservedAsync(null);
    }

    [Fact]
    public async Task Canceled_observer_receives_no_more_changes()
    {
        var observer = new RecordingObserver(Locks.Election("billing"));
        await observer.WaitUntilObservedAsync(null);
        await observer.DisposeAsync();

        await using var leadership = await Locks.Election("billing").CampaignAsync("a").WithTestTimeout();

        observer.Values.ShouldBe("-");
    }

    [Fact]
    public async Task Observer_fails_when_its_provider_is_disposed()
    {
        var observer = new RecordingObserver(Locks.Election("billing"));
        await observer.WaitUntilObservedAsync(null);

        await Provider.DisposeLocksAsync();

        var exception = await Should.ThrowAsync<Exception>(() => observer.Completion.WithTestTimeout());
        exception.ShouldBeAssignableTo<LockUnavailableException>().ShouldNotBeNull().Message.ShouldContain("while election 'billing' was observed");
    }

    private static bool IsSubsequence(List<string> candidate, List<string> sequence)
    {
        var searchStart = 0;
        foreach (var item in candidate)
        {
            var index = sequence.IndexOf(item, searchStart);
            if (index < 0)
                return false;

            searchStart = index + 1;
        }

        return true;
    }
}
