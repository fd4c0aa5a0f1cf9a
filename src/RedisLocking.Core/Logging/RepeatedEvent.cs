namespace RedisLocking.Core.Logging;

/// <summary>Counts the entries of one log event during an outage, and determines how each is logged. This class isn't thread-safe.</summary>
internal sealed class RepeatedEvent
{
    /// <summary>The maximum number of causes in an interval. It limits the log and the memory if every failure has a different message.</summary>
    public const int MaxCauses = 8;

    private readonly HashSet<string> _subjects = [with(StringComparer.Ordinal)];
    private HashSet<string> _causes = [with(StringComparer.Ordinal)];
    private HashSet<string> _previousCauses = [with(StringComparer.Ordinal)];

    /// <summary>Gets the number of entries in all intervals.</summary>
    public long TotalCount { get; private set; }

    /// <summary>Gets the number of entries that were suppressed in the current interval.</summary>
    public long SuppressedCount { get; private set; }

    public bool IsIntervalEmpty => _causes.Count == 0;

    public EntryDetail Add(string cause, string? subject)
    {
        TotalCount++;
        var isFirstForCause = _causes.Count < MaxCauses && _causes.Add(cause);
        var isFirstForSubject = subject is not null && _subjects.Add(subject);
        if (isFirstForCause && !_previousCauses.Contains(cause))
            return EntryDetail.Full;
        if (isFirstForCause || isFirstForSubject)
            return EntryDetail.WithoutException;

        SuppressedCount++;
        return EntryDetail.Suppressed;
    }

    public void StartInterval()
    {
        _previousCauses = _causes;
        _causes = [with(StringComparer.Ordinal)];
        _subjects.Clear();
        SuppressedCount = 0;
    }
}

/// <summary>Specifies how an entry of a repeated event is logged.</summary>
internal enum EntryDetail
{
    /// <summary>The cause is new, so the entry is logged unchanged.</summary>
    Full,

    /// <summary>The exception was logged before. The entry keeps its level, so that an alert on its event ID remains active during the outage.</summary>
    WithoutException,

    /// <summary>The entry is counted, and logged at the Debug level.</summary>
    Suppressed,
}
