using RedisLocking.Server.Events;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Events;

[Tier.Unit]
public sealed class EventFeedTests
{
    [Fact]
    public async Task Burst_of_events_closes_only_the_subscriptions_whose_filter_matches()
    {
        var feed = new EventFeed();
        using var orders = feed.TrySubscribe(lockEvent => lockEvent.Name == "order").ShouldNotBeNull();
        using var devices = feed.TrySubscribe(lockEvent => lockEvent.Name == "device").ShouldNotBeNull();

        foreach (var name in Enumerable.Repeat("device", EventFeed.MaxUnreadEvents + 1).Append("order"))
            feed.Observe(new LockEvent(LockEventType.Granted, name, DateTimeOffset.UnixEpoch));

        orders.Events.Count.ShouldBe(1);
        (await orders.Events.ReadAsync()).Name.ShouldBe("order");
        orders.Events.Completion.IsCompleted.ShouldBeFalse();
        (await devices.Events.ReadAllAsync().CountAsync().AsTask().WithTestTimeout()).ShouldBe(EventFeed.MaxUnreadEvents);
    }
}
