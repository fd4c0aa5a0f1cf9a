namespace RedisLocking.Availability;

/// <summary>Contains the calls that wait for one server. The gate of <see cref="ServerAvailability"/> guards this class.</summary>
internal sealed class Backlog
{
    private readonly LinkedList<HeldCall>[] _byPriority = Array.ConvertAll(Enum.GetValues<CallPriority>(), static _ => new LinkedList<HeldCall>());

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
                if (held.Call.Deadline - now > GatedCall.MinAttemptTime)
                    yield return held;
            }
        }
    }

    /// <summary>
    /// Returns the next probe, or null if no call can be sent. The calls of the highest priority take turns, so that a call that always fails doesn't
    /// block the others. The call with the most time left is preferred, because it's the most likely to receive its reply.
    /// </summary>
    public HeldCall? FindProbe(TimeSpan now) => GetSendable(now)
        .Where(static held => held.IsNeeded)
        .MinBy(static held => (held.Call.Priority, held.Call.FailureCount, -held.Call.Deadline));
}
