using System.Runtime.InteropServices;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Stores the state of each entry before each change, with the same retention rules as in Redis (see <c>History/keep.lua</c> and
/// <c>trim.lua</c>). The caller must hold the lock that guards the store.
/// </summary>
/// <remarks>Every revision is a Unix time in microseconds, so subtracting a maximum age from a revision gives a cutoff revision.</remarks>
internal sealed class RetainedStates(MemoryEntries committed, MemoryLifetimes lifetimes, long firstRevision)
{
    // MaxVersions doesn't remove states that are younger than this, because watches might not have read them yet.
    private const long WatchGracePeriodMicroseconds = 60_000_000;

    // Limits the size of _removedThroughByKey. Above the limit, its oldest position is removed and then applies to all keys.
    private const int MaxTrackedKeys = 1000;

    // Each state is in both logs: the log of all entries, and the log of its key.
    private readonly StateLog _states = new();
    private readonly Dictionary<string, StateLog> _statesByKey = new(StringComparer.Ordinal);

    // For each key whose states were removed because of MaxVersions or MaxAgeOfDeleted, the position of the last removed change.
    private readonly Dictionary<string, ChangePosition> _removedThroughByKey = new(StringComparer.Ordinal);

    // The position up to which the changes of any key might have been removed.
    private ChangePosition _removedThroughForAllKeys = ChangePosition.EndOf(firstRevision);

    // No entry can be read at a revision before this one.
    private long _oldestReadableRevision = firstRevision;

    // The revision of the latest deletion whose entry was removed from the history because of MaxAgeOfDeleted.
    private long _lastRemovedDeletionRevision;

    // The revision up to which RemoveStatesOfDeletedEntries has examined the changes.
    private long _deletionsCheckedThrough;

    public HistoryLimits Limits { get; set; } = new();

    /// <summary>Records the states that a transaction is about to change. Returns false if there are none.</summary>
    public bool Record(IEnumerable<string> changedKeys, long revision)
    {
        var changeCount = 0;
        foreach (var key in changedKeys)
        {
            var before = committed.Entries.GetValueOrDefault(key);
            changeCount++;
            var position = new ChangePosition(revision, changeCount);
            var since = before?.ModifyRevision ?? GetLastChangeRevision(key);
            Add(new RetainedState(key, position, since, before, lifetimes.GetExpirationTime_NeedsGate(key)));
            if (Limits.MaxVersions is { } maxVersions)
                RemoveOldestStates(key, maxVersions, revision - WatchGracePeriodMicroseconds);
        }

        if (changeCount == 0)
            return false;
        if (HistoryRules.ToMicroseconds(Limits.MaxAge) is { } maxAgeMicroseconds)
            RemoveThrough(revision - maxAgeMicroseconds);
        if (HistoryRules.ToMicroseconds(Limits.MaxAgeOfDeleted) is { } maxAgeOfDeletedMicroseconds)
            RemoveStatesOfDeletedEntries(revision - maxAgeOfDeletedMicroseconds);
        return true;
    }

    /// <summary>
    /// Returns the entries as of a revision. If <paramref name="isTime"/> is true, the revision is a Unix time in microseconds, and the
    /// result is null for entries that had expired by then.
    /// </summary>
    /// <exception cref="HistoryCompactedException">A state is no longer retained.</exception>
    public IReadOnlyList<StoredEntry?> Read(IReadOnlyList<string> keys, long revision, bool isTime)
    {
        var states = keys.Select(key => GetStateAfter(key, ChangePosition.EndOf(revision))).ToList();

        // An entry without any recorded change might have been deleted and then removed from the history, so its state is known only
        // since the last such deletion.
        var oldest = states
            .Select(state => state.Since > 0 ? state.Since : _lastRemovedDeletionRevision)
            .Append(_oldestReadableRevision)
            .Max();
        if (revision < oldest)
            throw new HistoryCompactedException(oldest);
        return [.. states.Select(state => isTime && state.ExpiresAt <= revision ? null : state.Entry)];
    }

    /// <summary>Reads one page of changes.</summary>
    /// <param name="range">The keys whose changes are returned.</param>
    /// <param name="after">The position after which the page starts.</param>
    /// <param name="maxRevision">The highest revision to read.</param>
    /// <param name="limit">The maximum number of changes to examine, including changes outside the range.</param>
    /// <returns>The changes in the range, the position after which the next page starts, and whether more changes follow.</returns>
    /// <exception cref="HistoryCompactedException">A change in the range might no longer be retained.</exception>
    public (IReadOnlyList<StoredChange> Changes, ChangePosition NextCursor, bool HasMore) Scan(
        KeyRange range, ChangePosition after, long maxRevision, int limit)
    {
        ThrowIfChangesWereRemoved(range, after);

        // Read one additional change to determine whether there are more, and whether the page splits a transaction.
        var candidates = _states.GetAfter(after)
            .TakeWhile(state => state.Position.Revision <= maxRevision)
            .Take(limit + 1)
            .ToList();
        var page = candidates.Take(limit).ToList();
        var following = candidates.ElementAtOrDefault(limit);
        var nextCursor = after;
        if (page is [.., { Position: var end }])
        {
            var splitsTransaction = following?.Position.Revision == end.Revision;
            nextCursor = splitsTransaction ? end : ChangePositions.AfterTransaction(end.Revision);
        }

        var changes = page
            .Where(state => range.Contains(state.Key))
            .Select(state => new StoredChange(state.Key, state.Position, GetStateAfter(state.Key, state.Position).Entry));
        return ([.. changes], nextCursor, following is not null);
    }

    /// <summary>Removes the changes of all entries up to and including a revision.</summary>
    public void RemoveThrough(long revision)
    {
        _oldestReadableRevision = Math.Max(_oldestReadableRevision, revision);
        while (_states.First is { } oldest && oldest.Position.Revision <= revision)
        {
            AdvanceGlobalRemovalPosition(oldest.Position);
            Remove(oldest);
        }
    }

    private void ThrowIfChangesWereRemoved(KeyRange range, ChangePosition after)
    {
        var mightMissChanges = _removedThroughForAllKeys.IsAfter(after)
            || _removedThroughByKey.Any(pair => pair.Value.IsAfter(after) && range.Contains(pair.Key));
        if (!mightMissChanges)
            return;

        var lastRemovedRevision = _removedThroughByKey.Values.Append(_removedThroughForAllKeys).Max(position => position.Revision);
        throw new HistoryCompactedException(Math.Max(lastRemovedRevision, _oldestReadableRevision));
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

    private EntryState GetStateAfter(string key, ChangePosition position)
    {
        // Each change stores the state that preceded it, so use the first change after the position. If there is none, use the current state.
        var retained = _statesByKey.GetValueOrDefault(key)?.GetAfter(position).FirstOrDefault();
        if (retained is not null)
            return new EntryState(retained.Since, retained.Before, retained.ExpiresAt);
        var entry = committed.Entries.GetValueOrDefault(key);
        return new EntryState(entry?.ModifyRevision ?? GetLastChangeRevision(key), entry, lifetimes.GetExpirationTime_NeedsGate(key));
    }

    private long GetLastChangeRevision(string key) => _statesByKey.GetValueOrDefault(key)?.Last?.Position.Revision ?? 0;

    // Removes the states of the entries that were deleted at or before the cutoff revision and haven't been created again.
    private void RemoveStatesOfDeletedEntries(long cutoffRevision)
    {
        var changesOfDeletedEntries = _states.GetAfter(ChangePosition.EndOf(_deletionsCheckedThrough))
            .TakeWhile(state => state.Position.Revision <= cutoffRevision)
            .Where(state => !committed.Entries.ContainsKey(state.Key))
            .ToList();
        foreach (var deletion in changesOfDeletedEntries.Where(state => GetLastChangeRevision(state.Key) == state.Position.Revision))
        {
            _lastRemovedDeletionRevision = deletion.Position.Revision;
            RemoveOldestStates(deletion.Key, retainedCount: 0, cutoffRevision);
        }

        _deletionsCheckedThrough = Math.Max(_deletionsCheckedThrough, cutoffRevision);
    }

    // Removes the oldest states of a key until only retainedCount remain. States after the cutoff revision are never removed.
    private void RemoveOldestStates(string key, int retainedCount, long cutoffRevision)
    {
        var log = _statesByKey[key];
        ChangePosition? lastRemoved = null;
        while (log.Count > retainedCount && log.First is { } state && state.Position.Revision <= cutoffRevision)
        {
            lastRemoved = state.Position;
            Remove(state);
        }

        if (lastRemoved is not { } lastRemovedPosition)
            return;
        _removedThroughByKey[key] = lastRemovedPosition;
        if (_removedThroughByKey.Count <= MaxTrackedKeys)
            return;

        var oldest = _removedThroughByKey.MinBy(pair => pair.Value, ChangePositions.Order);
        _removedThroughByKey.Remove(oldest.Key);
        AdvanceGlobalRemovalPosition(oldest.Value);
    }

    private void AdvanceGlobalRemovalPosition(ChangePosition removed)
    {
        if (removed.IsAfter(_removedThroughForAllKeys))
            _removedThroughForAllKeys = removed;
    }

    /// <summary>Represents the state of an entry at a position in the history.</summary>
    /// <param name="Since">The revision of the change that produced the state, or 0 if no change is known.</param>
    /// <param name="Entry">The entry, or null if it didn't exist.</param>
    /// <param name="ExpiresAt">The expiration time in Unix microseconds, or null if the entry had no TTL.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct EntryState(long Since, StoredEntry? Entry, long? ExpiresAt);
}
