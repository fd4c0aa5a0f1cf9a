namespace RedisLocking.FaultTests.Histories;

/// <summary>Contains the events of all processes in a run, in chronological order.</summary>
internal sealed class History
{
    private readonly Dictionary<(string Process, int AttemptId), List<HistoryEvent>> _byAttempt = [];
    private readonly Dictionary<string, TimeSpan> _exitTimes = [];

    /// <summary>Sorts the events and groups them into attempts and leases.</summary>
    /// <exception cref="InvalidDataException">The events are inconsistent, which indicates a recording error rather than a locking error.</exception>
    public History(IEnumerable<HistoryEvent> events)
    {
        Events = [.. events.OrderBy(historyEvent => historyEvent.At)];
        foreach (var historyEvent in Events)
        {
            if (historyEvent is Exited)
                _exitTimes.TryAdd(historyEvent.Process, historyEvent.At);
            else if (historyEvent is AttemptEvent attemptEvent)
                AddToAttempt(attemptEvent);
        }

        Leases = [.. _byAttempt.Values.Select(ToLease).OfType<Lease>().OrderBy(lease => lease.From).ThenBy(lease => lease.Token)];
        ByLock = Leases.ToLookup(lease => lease.Lock);
    }

    public IReadOnlyList<HistoryEvent> Events { get; }

    /// <summary>Gets the acquired leases, in the order in which their holders received them.</summary>
    public IReadOnlyList<Lease> Leases { get; }

    public ILookup<string, Lease> ByLock { get; }

    /// <summary>Gets the time of the last event.</summary>
    public TimeSpan End => Events is [.., var last] ? last.At : TimeSpan.Zero;

    /// <summary>Gets the events of each acquire attempt, starting with its request.</summary>
    public IEnumerable<IReadOnlyList<HistoryEvent>> Attempts => _byAttempt.Values;

    /// <summary>Returns the time at which the process exited, or <see cref="TimeSpan.MaxValue"/> if it didn't.</summary>
    public TimeSpan GetExitTime(string process) => _exitTimes.GetValueOrDefault(process, TimeSpan.MaxValue);

    private void AddToAttempt(AttemptEvent historyEvent)
    {
        var key = (historyEvent.Process, historyEvent.AttemptId);
        if (historyEvent is Requested)
        {
            if (!_byAttempt.TryAdd(key, [historyEvent]))
                throw new InvalidDataException($"Duplicate attempt ID: {historyEvent}");
            return;
        }

        if (!_byAttempt.TryGetValue(key, out var attempt))
            throw new InvalidDataException($"The event has no preceding request: {historyEvent}");
        if (CompletesAttempt(historyEvent) && attempt.Exists(CompletesAttempt))
            throw new InvalidDataException($"The attempt has already completed: {historyEvent}");

        var requiresLease = historyEvent is StillHeld or Lost or Releasing or Released;
        if (requiresLease && !attempt.Exists(previous => previous is Granted))
            throw new InvalidDataException($"The event has no preceding acquisition: {historyEvent}");

        attempt.Add(historyEvent);
    }

    private static bool CompletesAttempt(HistoryEvent historyEvent) => historyEvent is Granted or Rejected or Unavailable;

    private Lease? ToLease(List<HistoryEvent> attempt)
    {
        var granted = attempt.OfType<Granted>().FirstOrDefault();
        return granted is null ? null : Lease.Create((Requested)attempt[0], granted, attempt, GetExitTime(granted.Process));
    }
}
