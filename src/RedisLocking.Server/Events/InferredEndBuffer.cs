namespace RedisLocking.Server.Events;

/// <summary>
/// Delays the inferred end of a lease, so that a message that reports its actual cause can replace it. In a handoff, the next holder's acquisition often
/// arrives before the release that caused it. Later events of the same lock are also delayed, to preserve their order. This class isn't thread-safe.
/// </summary>
internal sealed class InferredEndBuffer(TimeProvider time, Action<LockEvent> publish)
{
    // The first entry of each list is an inferred end that is still waiting for a message.
    private readonly Dictionary<string, List<Entry>> _entriesByName = new(StringComparer.Ordinal);

    /// <summary>Publishes an event, or queues it if its lock has a delayed event.</summary>
    public void Publish(LockEvent lockEvent)
    {
        if (_entriesByName.TryGetValue(lockEvent.Name, out var entries))
            entries.Add(new Entry(lockEvent, DelayedAt: null));
        else
            publish(lockEvent);
    }

    /// <summary>Queues an inferred end until a message replaces it or <see cref="LeaseEventMerger.MaxMessageDelay"/> has elapsed.</summary>
    public void Delay(LockEvent inferredEnd)
    {
        if (!_entriesByName.TryGetValue(inferredEnd.Name, out var entries))
        {
            entries = [];
            _entriesByName.Add(inferredEnd.Name, entries);
        }

        entries.Add(new Entry(inferredEnd, time.GetTimestamp()));
    }

    /// <summary>Replaces the delayed ends that a message explains with that message. Returns false if there are none.</summary>
    public bool TryReplace(LockEvent message, Func<LockEvent, bool> isExplained)
    {
        if (!_entriesByName.TryGetValue(message.Name, out var entries))
            return false;
        var index = entries.FindIndex(IsReplaced);
        if (index < 0)
            return false;

        // A forced release can explain the ends of multiple leases.
        entries[index] = new Entry(message, DelayedAt: null);
        entries.RemoveAll(IsReplaced);
        PublishDue(message.Name, entries);
        return true;

        bool IsReplaced(Entry entry) => entry.DelayedAt is not null && isExplained(entry.Event);
    }

    /// <summary>Publishes the inferred ends for which no message has arrived in time, and the events that are queued behind them.</summary>
    public void PublishDue()
    {
        foreach (var (name, entries) in _entriesByName.ToList())
            PublishDue(name, entries);
    }

    private void PublishDue(string name, List<Entry> entries)
    {
        var dueEntries = entries.TakeWhile(IsDue).ToList();
        entries.RemoveRange(0, dueEntries.Count);
        if (entries.Count == 0)
            _entriesByName.Remove(name);
        foreach (var entry in dueEntries)
            publish(entry.Event);
    }

    private bool IsDue(Entry entry) => entry.DelayedAt is not { } delayedAt || time.GetElapsedTime(delayedAt) >= LeaseEventMerger.MaxMessageDelay;

    private sealed record Entry(LockEvent Event, long? DelayedAt);
}
