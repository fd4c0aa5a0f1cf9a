using RedisLocking.Server.Events;

namespace RedisLocking.Server.Tests.Events;

/// <summary>Tests the limits of the event history.</summary>
[Tier.Unit]
public sealed class EventHistoryTests
{
    [Fact]
    public void History_evicts_the_oldest_event_of_a_lock_above_the_per_lock_limit()
    {
        var history = new EventHistory();
        for (var number = 0; number <= EventHistory.MaxEventsPerLock; number++)
            history.Observe(CreateEvent("a", number));

        // The events have the tokens 1 to MaxEventsPerLock + 1. The oldest is evicted, and the others are returned newest first.
        var expectedTokens = Enumerable.Range(2, EventHistory.MaxEventsPerLock).Reverse().Select(token => (long)token);
        history.GetEvents("a").Select(lockEvent => lockEvent.Token!.Value.Value).ShouldBe(expectedTokens);
    }

    [Fact]
    public void History_evicts_the_least_recently_active_lock_above_the_total_limit()
    {
        var history = new EventHistory();
        for (var number = 0; number < EventHistory.MaxEvents; number++)
            history.Observe(CreateEvent($"{number}", number));

        // Each of these events exceeds the limit. The first makes lock "0" the most recently active, so the locks "1" and "2" are evicted.
        history.Observe(CreateEvent("0", 0));

        history.Observe(CreateEvent("new", 0));

        history.GetEvents("0").Count.ShouldBe(2);
        history.GetEvents("1").ShouldBeEmpty();
        history.GetEvents("2").ShouldBeEmpty();
        history.GetEvents("3").ShouldHaveSingleItem();
        history.GetEvents("new").ShouldHaveSingleItem();
    }

    private static LockEvent CreateEvent(string name, int number) =>
        new(LockEventType.Granted, name, DateTimeOffset.UnixEpoch, Token: new FencingToken(number + 1));
}
