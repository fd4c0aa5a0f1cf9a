namespace RedisLocking.FaultTests.Histories;

/// <summary>Contains the events of all processes in a run, in chronological order.</summary>
internal sealed class History
{
    private readonly Dictionary<(string Process, int Ask), List<HistoryEvent>> _byAsk = [];
    private readonly Dictionary<string, TimeSpan> _ends = [];

    /// <summary>Sorts the events and groups them into attempts and leases.</summary>
    /// <exception cref="InvalidDataException">The events are inconsistent, which indicates a recording error rather than a locking error.</exception>
    public History(IEnumerable<HistoryEvent> events)
    {
        Events = [.. events.OrderBy(one => one.At)];
        foreach (var one in Events)
        {
            if (one is Ended)
                _ends.TryAdd(one.Process, one.At);
            else if (one is AskEvent ask)
                File(ask);
        }

        Leases = [.. _byAsk.Values.Select(ToLease).OfType<Lease>().OrderBy(lease => lease.From).ThenBy(lease => lease.Token)];
        ByLock = Leases.ToLookup(lease => lease.Lock);
    }

    public IReadOnlyList<HistoryEvent> Events { get; }

    /// <summary>Gets the acquired leases, in the order in which their holders received them.</summary>
    public IReadOnlyList<Lease> Leases { get; }

    public ILookup<string, Lease> ByLock { get; }

    /// <summary>Gets the time of the last event.</summary>
    public TimeSpan End => Events is [.., var last] ? last.At : TimeSpan.Zero;

    /// <summary>Gets the events of each acquire attempt, starting with its request.</summary>
    public IEnumerable<IReadOnlyList<HistoryEvent>> Asks => _byAsk.Values;

    /// <summary>Returns the time at which the process exited, or <see cref="TimeSpan.MaxValue"/> if it didn't.</summary>
    public TimeSpan EndOf(string process) => _ends.GetValueOrDefault(process, TimeSpan.MaxValue);

    private void File(AskEvent one)
    {
        if (one is Asked)
        {
            if (!_byAsk.TryAdd((one.Process, one.Ask), [one]))
                throw new InvalidDataException($"Duplicate attempt ID: {one}");
        }
        else if (!_byAsk.TryGetValue((one.Process, one.Ask), out var story))
        {
            throw new InvalidDataException($"The event has no preceding request: {one}");
        }
        else if (one is Granted or Refused or Unavailable && story.Exists(before => before is Granted or Refused or Unavailable))
        {
            throw new InvalidDataException($"The attempt has already completed: {one}");
        }
        else if (one is Kept or Lost or Releasing or Released && !story.Exists(before => before is Granted))
        {
            throw new InvalidDataException($"The event has no preceding acquisition: {one}");
        }
        else
        {
            story.Add(one);
        }
    }

    private Lease? ToLease(List<HistoryEvent> story) =>
        story.Find(one => one is Granted) is Granted granted ? Lease.Of((Asked)story[0], granted, story, EndOf(granted.Process)) : null;
}
