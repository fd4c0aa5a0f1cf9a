namespace RedisLocking.Availability;

/// <summary>Contains the calls that wait for one server. The gate of <see cref="ServerAvailability"/> guards this class.</summary>
internal sealed class Backlog
{
    private readonly LinkedList<HeldCall>[] _byPriority = Array.ConvertAll(Enum.GetValues<CallPriority>(), static _ => new LinkedList<HeldCall>());

    // The order in which FindUnneeded examines the calls. A call that has left the backlog is discarded when it reaches the front.
    private readonly Queue<HeldCall> _rotation = new();

    public bool IsEmpty => Array.TrueForAll(_byPriority, static calls => calls.Count == 0);

    public bool HasCallAbove(CallPriority priority) => _byPriority.Take((int)priority).Any(static calls => calls.Count > 0);

    public void Add(HeldCall held)
    {
        // Cleanups and the retries of waiters return with a new deadline after they miss one. If the oldest were sent first, a long backlog would send
        // only calls that expire before their replies arrive. No call starves, because each of its retries starts at the front.
        var calls = _byPriority[(int)held.Call.Priority];
        if (held.Call.Priority is CallPriority.Cleanup or CallPriority.WaiterRetry)
            calls.AddFirst(held.Node);
        else
            calls.AddLast(held.Node);
        _rotation.Enqueue(held);
    }

    /// <summary>
    /// Returns the calls that have enough time left for an attempt, in the order in which they're sent. The current call can be resumed during the
    /// enumeration.
    /// </summary>
    public IEnumerable<HeldCall> GetSendable(TimeSpan now)
    {
        foreach (var calls in _byPriority)
        {
            for (var node = calls.First; node is not null;)
            {
                var held = node.Value;
                node = node.Next;
                if (held.IsSendable(now))
                    yield return held;
            }
        }
    }

    /// <summary>
    /// Returns the next probe, or null if no call can be sent. The calls of the highest priority take turns, so that a call that always fails doesn't
    /// block the others. The call with the most time left is preferred, because it's the most likely to receive its reply.
    /// </summary>
    public HeldCall? FindProbe(TimeSpan now)
    {
        foreach (var calls in _byPriority)
        {
            if (FindProbe(calls, now) is { } probe)
                return probe;
        }

        return null;
    }

    /// <summary>
    /// Returns calls whose callers have left, which must then be resumed. The search continues where the previous one stopped, and stops after
    /// <paramref name="maxCount"/> calls that are still needed.
    /// </summary>
    public IEnumerable<HeldCall> FindUnneeded(int maxCount, TimeSpan now)
    {
        var examinedCount = 0;
        for (var remaining = _rotation.Count; remaining > 0 && examinedCount < maxCount; remaining--)
        {
            var held = _rotation.Dequeue();
            if (!held.IsWaiting || !held.IsSendable(now))
                continue;
            if (!held.IsNeeded)
            {
                yield return held;
                continue;
            }

            _rotation.Enqueue(held);
            examinedCount++;
        }
    }

    // The search starts at the end, where the newest calls usually are, so that it queries few callers.
    private static HeldCall? FindProbe(LinkedList<HeldCall> calls, TimeSpan now)
    {
        HeldCall? best = null;
        for (var node = calls.Last; node is not null; node = node.Previous)
        {
            var held = node.Value;
            var isOutranked = best is not null && IsBetterProbe(best.Call, held.Call);
            if (!isOutranked && held.IsSendable(now) && held.IsNeeded)
                best = held;
        }

        return best;
    }

    private static bool IsBetterProbe(GatedCall call, GatedCall other) =>
        call.FailureCount == other.FailureCount ? call.Deadline > other.Deadline : call.FailureCount < other.FailureCount;
}
