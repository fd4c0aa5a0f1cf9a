using System.Collections.Concurrent;
using System.Threading.Channels;

namespace RedisLocking.Server.Events;

/// <summary>Publishes events to subscribers. A subscriber that reads too slowly is disconnected, so that it detects the gap and reloads its state.</summary>
internal sealed class EventFeed : ILockObserver
{
    /// <summary>The maximum number of unread events for one subscriber.</summary>
    public const int MaxUnreadEvents = 1_000;

    /// <summary>The maximum number of subscribers for one service instance.</summary>
    public const int MaxSubscribers = 1_000;

    // Maps each subscriber's queue to its filter.
    private readonly ConcurrentDictionary<Channel<LockEvent>, Func<LockEvent, bool>> _subscribers = new();
    private int _subscriberCount;

    public bool HasSubscribers => !_subscribers.IsEmpty;

    public void Observe(LockEvent lockEvent)
    {
        foreach (var (subscriber, filter) in _subscribers)
        {
            if (!filter(lockEvent))
                continue;
            var isQueued = subscriber.Writer.TryWrite(lockEvent);
            if (!isQueued)
                subscriber.Writer.TryComplete();
        }
    }

    /// <summary>Adds a subscriber until the result is disposed. Returns null if the limit is reached.</summary>
    /// <param name="filter">Selects the events to queue. It runs on the thread that publishes the event.</param>
    public Subscription? TrySubscribe(Func<LockEvent, bool> filter)
    {
        var count = Interlocked.Increment(ref _subscriberCount);
        if (count > MaxSubscribers)
        {
            Interlocked.Decrement(ref _subscriberCount);
            return null;
        }

        var events = Channel.CreateBounded<LockEvent>(new BoundedChannelOptions(MaxUnreadEvents) { SingleReader = true });
        _subscribers.TryAdd(events, filter);
        return new Subscription(events.Reader, () =>
        {
            if (_subscribers.TryRemove(events, out _))
                Interlocked.Decrement(ref _subscriberCount);
        });
    }

    /// <summary>Represents the subscription of one client.</summary>
    internal sealed class Subscription(ChannelReader<LockEvent> events, Action unsubscribe) : IDisposable
    {
        /// <summary>Gets the events. The channel completes if the subscriber is too slow.</summary>
        public ChannelReader<LockEvent> Events => events;

        public void Dispose() => unsubscribe();
    }
}
