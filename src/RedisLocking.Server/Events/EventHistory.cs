namespace RedisLocking.Server.Events;

/// <summary>Retains the latest events of each lock. When the total limit is reached, the lock with the least recent event is evicted.</summary>
internal sealed class EventHistory : ILockObserver
{
    /// <summary>The maximum number of events for one lock.</summary>
    public const int MaxEventsPerLock = 100;

    /// <summary>The maximum total number of events, which use about 10 MB.</summary>
    public const int MaxEvents = 20_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<LockHistory>> _byName = new(StringComparer.Ordinal);
    private readonly LinkedList<LockHistory> _byAge = new();
    private int _eventCount;

    public void Observe(LockEvent lockEvent)
    {
        // Failed acquisitions are so frequent that they would displace all other events.
        if (lockEvent.Type is LockEventType.Refused)
            return;
        lock (_gate)
        {
            var history = MarkAsMostRecent_NeedsGate(lockEvent.Name);
            history.Events.Enqueue(lockEvent);
            if (history.Events.Count > MaxEventsPerLock)
                history.Events.Dequeue();
            else
                _eventCount++;
            if (_eventCount > MaxEvents)
                EvictLeastRecent_NeedsGate();
        }
    }

    /// <summary>Returns the events of a lock, newest first.</summary>
    public IReadOnlyList<LockEvent> GetEvents(string name)
    {
        lock (_gate)
            return _byName.TryGetValue(name, out var node) ? [.. node.Value.Events.Reverse()] : [];
    }

    /// <summary>Moves the history of a lock to the end of the eviction order and returns it. Creates the history if the lock has none.</summary>
    private LockHistory MarkAsMostRecent_NeedsGate(string name)
    {
        if (_byName.TryGetValue(name, out var node))
        {
            _byAge.Remove(node);
        }
        else
        {
            node = new LinkedListNode<LockHistory>(new LockHistory(name, []));
            _byName.Add(name, node);
        }

        _byAge.AddLast(node);
        return node.Value;
    }

    private void EvictLeastRecent_NeedsGate()
    {
        var leastRecent = _byAge.First!.Value;
        _eventCount -= leastRecent.Events.Count;
        _byName.Remove(leastRecent.Name);
        _byAge.RemoveFirst();
    }

    private sealed record LockHistory(string Name, Queue<LockEvent> Events);
}
