using System.Collections.Concurrent;
using System.Threading.Channels;

namespace RedisLocking.Server.Events;

/// <summary>Publishes events to subscribers. A subscriber that reads too slowly is disconnected, so that it detects the gap and reloads its state.</summary>
internal sealed class EventFeed : ILockObserver
{
    /// <summary>The maximum number of unread events for one subscriber.</summary>
    public const int MaxUnreadEvents = 1_000;

    /// <summary>The maximum number of subscribers for one service instance.</summary>
    public const int MaxListeners = 1_000;

    // The dictionary is used as a concurrent set, so its values have no meaning.
    private readonly ConcurrentDictionary<Channel<LockEvent>, byte> _listeners = new();
    private int _listenerCount;

    public bool HasListeners => !_listeners.IsEmpty;

    public void Observe(LockEvent lockEvent)
    {
        foreach (var (listener, _) in _listeners)
        {
            var isQueued = listener.Writer.TryWrite(lockEvent);
            if (!isQueued)
                listener.Writer.TryComplete();
        }
    }

    /// <summary>Adds a subscriber until the result is disposed. Returns null if the limit is reached.</summary>
    public Subscription? TrySubscribe()
    {
        var count = Interlocked.Increment(ref _listenerCount);
        if (count > MaxListeners)
        {
            Interlocked.Decrement(ref _listenerCount);
            return null;
        }

        var events = Channel.CreateBounded<LockEvent>(new BoundedChannelOptions(MaxUnreadEvents) { SingleReader = true });
        _listeners.TryAdd(events, 0);
        return new Subscription(events.Reader, () =>
        {
            if (_listeners.TryRemove(events, out _))
                Interlocked.Decrement(ref _listenerCount);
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
