namespace RedisLocking.Server.Events;

/// <summary>Retains the latest events of each lock. When the total limit is reached, the lock with the least recent event is evicted.</summary>
internal sealed class EventHistory : ILockObserver
{
    /// <summary>The maximum number of events for one lock.</summary>
    public const int MostOfOne = 100;

    /// <summary>The maximum total number of events, which use about 10 MB.</summary>
    public const int MostEvents = 20_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<Past>> _byName = new(StringComparer.Ordinal);
    private readonly LinkedList<Past> _byAge = new();
    private int _count;

    public void Observe(LockEvent one)
    {
        // Failed acquisitions are so frequent that they would displace all other events.
        if (one.Type is LockEventType.Refused)
            return;
        lock (_gate)
        {
            if (_byName.TryGetValue(one.Name, out var past))
            {
                _byAge.Remove(past);
            }
            else
            {
                past = new LinkedListNode<Past>(new Past(one.Name, []));
                _byName.Add(one.Name, past);
            }

            _byAge.AddLast(past);
            past.Value.Events.Enqueue(one);
            if (past.Value.Events.Count > MostOfOne)
                past.Value.Events.Dequeue();
            else
                _count++;
            if (_count <= MostEvents)
                return;
            var quietest = _byAge.First!.Value;
            _count -= quietest.Events.Count;
            _byName.Remove(quietest.Name);
            _byAge.RemoveFirst();
        }
    }

    /// <summary>Returns the events of a lock, newest first.</summary>
    public IReadOnlyList<LockEvent> Of(string name)
    {
        lock (_gate)
            return _byName.TryGetValue(name, out var past) ? [.. past.Value.Events.Reverse()] : [];
    }

    private sealed record Past(string Name, Queue<LockEvent> Events);
}
