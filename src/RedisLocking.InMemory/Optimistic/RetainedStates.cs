using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Stores the state of each entry before each change, with the same retention rules as in Redis (see <c>History/keep.lua</c> and
/// <c>trim.lua</c>). The store's gate guards this object.
/// </summary>
internal sealed class RetainedStates(MemoryEntries committed, MemoryLifetimes lifetimes, long first)
{
    // MaxVersions doesn't remove states that are younger than this, because watches might not have read them yet.
    private const long WatchGracePeriodMicroseconds = 60_000_000;

    private const int MaxTrimmedKeys = 1000;

    // Each state is in both logs: the log of all entries, and the log of its key.
    private readonly StateLog _states = new();
    private readonly Dictionary<string, StateLog> _statesByKey = new(StringComparer.Ordinal);

    // The last removed change of each entry that was trimmed individually.
    private readonly Dictionary<string, ChangePosition> _trimmed = new(StringComparer.Ordinal);

    // The last removed change of any entry that isn't in _trimmed.
    private ChangePosition _dropped = ChangePosition.EndOf(first);

    // No entry can be read at a revision before this one.
    private long _oldestReadableRevision = first;

    // The revision of the latest deletion whose entry was removed from the history because of MaxAgeOfDeleted.
    private long _lastDroppedDeletion;

    // The revision up to which DropDeleted has examined the changes.
    private long _deletionsCheckedUntil;

    public HistoryLimits Limits { get; set; } = new();

    /// <summary>Records the states that a transaction is about to change. Returns false if there are none.</summary>
    public bool Record(IEnumerable<string> changed, long revision)
    {
        var number = 0;
        foreach (var key in changed)
        {
            var before = committed.Entries.GetValueOrDefault(key);
            number++;
            var position = new ChangePosition(revision, number);
            var since = before?.ModifyRevision ?? GetLastChange(key);
            Add(new RetainedState(key, position, since, before, lifetimes.GetExpirationTime_NeedsGate(key)));
            if (Limits.MaxVersions is { } maxVersions)
                TrimEntry(key, maxVersions, revision - WatchGracePeriodMicroseconds);
        }

        if (number == 0)
            return false;
        if (HistoryRules.ToMicroseconds(Limits.MaxAge) is { } age)
            DropUntil(revision - age);
        if (HistoryRules.ToMicroseconds(Limits.MaxAgeOfDeleted) is { } ageOfDeleted)
            DropDeleted(revision - ageOfDeleted);
        return true;
    }

    /// <exception cref="HistoryCompactedException">A state is no longer retained.</exception>
    public IReadOnlyList<StoredEntry?> Read(IReadOnlyList<string> keys, long revision, bool isTime)
    {
        var states = keys.Select(key => GetStateAfter(key, ChangePosition.EndOf(revision))).ToList();

        // An entry without any recorded change might have been deleted and then removed from the history.
        var oldest = states
            .Select(state => state.Since > 0 ? state.Since : _lastDroppedDeletion)
            .Append(_oldestReadableRevision)
            .Max();
        if (revision < oldest)
            throw new HistoryCompactedException(oldest);
        return [.. states.Select(state => isTime && state.End <= revision ? null : state.Entry)];
    }

    /// <summary>Examines the next changes and returns those that are in the range.</summary>
    /// <exception cref="HistoryCompactedException">A change in the range might no longer be retained.</exception>
    public (IReadOnlyList<StoredChange> Changes, ChangePosition Reached, bool HasMore) Scan(KeyRange range, ChangePosition after, long last, int limit)
    {
        var mightMissChanges = _dropped.IsAfter(after) || _trimmed.Any(trimmed => trimmed.Value.IsAfter(after) && range.Contains(trimmed.Key));
        if (mightMissChanges)
        {
            var lastRemovedRevision = _trimmed.Values.Append(_dropped).Max(position => position.Revision);
            throw new HistoryCompactedException(Math.Max(lastRemovedRevision, _oldestReadableRevision));
        }

        var next = _states.GetAfter(after)
            .TakeWhile(state => state.Position.Revision <= last)
            .Take(limit + 1)
            .ToList();
        var page = next.Take(limit).ToList();
        var following = next.ElementAtOrDefault(limit);
        var reached = after;
        if (page is [.., { Position: var end }])
        {
            var splitsTransaction = following?.Position.Revision == end.Revision;
            reached = splitsTransaction ? end : ChangePositions.AfterTransaction(end.Revision);
        }

        var changes = page
            .Where(state => range.Contains(state.Key))
            .Select(state => new StoredChange(state.Key, state.Position, GetStateAfter(state.Key, state.Position).Entry));
        return ([.. changes], reached, following is not null);
    }

    /// <summary>Removes the changes of all entries up to a revision.</summary>
    public void DropUntil(long revision)
    {
        _oldestReadableRevision = Math.Max(_oldestReadableRevision, revision);
        while (_states.First is { } oldest && oldest.Position.Revision <= revision)
        {
            MarkDroppedForAllEntries(oldest.Position);
            Remove(oldest);
        }
    }

    private void Add(RetainedState state)
    {
        _states.Add(state);
        if (!_statesByKey.TryGetValue(state.Key, out var log))
        {
            log = new StateLog();
            _statesByKey[state.Key] = log;
        }

        log.Add(state);
    }

    private void Remove(RetainedState state)
    {
        _states.Remove(state);
        var log = _statesByKey[state.Key];
        log.Remove(state);
        if (log.Count == 0)
            _statesByKey.Remove(state.Key);
    }

    private (long Since, StoredEntry? Entry, long? End) GetStateAfter(string key, ChangePosition position)
    {
        if (_statesByKey.GetValueOrDefault(key)?.GetAfter(position).FirstOrDefault() is { } retained)
            return (retained.Since, retained.Before, retained.ExpiresAt);
        var entry = committed.Entries.GetValueOrDefault(key);
        return (entry?.ModifyRevision ?? GetLastChange(key), entry, lifetimes.GetExpirationTime_NeedsGate(key));
    }

    private long GetLastChange(string key) => _statesByKey.GetValueOrDefault(key)?.Last?.Position.Revision ?? 0;

    private void DropDeleted(long until)
    {
        var absent = _states.GetAfter(ChangePosition.EndOf(_deletionsCheckedUntil))
            .TakeWhile(state => state.Position.Revision <= until)
            .Where(state => !committed.Entries.ContainsKey(state.Key))
            .ToList();
        foreach (var deletion in absent.Where(state => GetLastChange(state.Key) == state.Position.Revision))
        {
            _lastDroppedDeletion = deletion.Position.Revision;
            TrimEntry(deletion.Key, retainedCount: 0, until);
        }

        _deletionsCheckedUntil = Math.Max(_deletionsCheckedUntil, until);
    }

    private void TrimEntry(string key, int retainedCount, long until)
    {
        var log = _statesByKey[key];
        ChangePosition? lastRemoved = null;
        while (log.Count > retainedCount && log.First is { } state && state.Position.Revision <= until)
        {
            lastRemoved = state.Position;
            Remove(state);
        }

        if (lastRemoved is not { } last)
            return;
        _trimmed[key] = last;
        if (_trimmed.Count <= MaxTrimmedKeys)
            return;

        var oldest = _trimmed.MinBy(trimmed => trimmed.Value, ChangePositions.Order);
        _trimmed.Remove(oldest.Key);
        MarkDroppedForAllEntries(oldest.Value);
    }

    private void MarkDroppedForAllEntries(ChangePosition removed) => _dropped = removed.IsAfter(_dropped) ? removed : _dropped;
}
