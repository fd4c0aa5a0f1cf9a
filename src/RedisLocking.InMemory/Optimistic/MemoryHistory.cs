using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>
/// The history of an <see cref="InMemoryVersionedStore"/>. Like the one in Redis (see <c>History/keep.lua</c>), it keeps the
/// state of an entry before each change. The store's gate guards it.
/// </summary>
internal sealed class MemoryHistory(MemoryEntries committed, MemoryLifetimes lifetimes, Lock gate, TimeProvider clock, Func<long> now) : IStoreHistory
{
    private const int PageSize = 100;

    // As in History/keep.lua: until then, a limit by number keeps what watches may not have read yet.
    private const long MicrosecondsForWatches = 60_000_000;

    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly List<KeptState> _states = [];
    private HistoryLimits? _limits;
    private long _floor;
    private ChangePosition _dropped;
    private TaskCompletionSource _changed = NewSignal();

    public ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
        {
            if (_limits is null)
            {
                committed.Revision = _floor = Math.Max(committed.Revision + 1, time);
                _dropped = ChangePosition.EndOf(_floor);
            }

            _limits = limits;
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask DisableAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (gate)
        {
            _limits = null;
            _states.Clear();
            TellWatchers();
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ThrowIfNoRevision(revision, nameof(revision));
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
        {
            ThrowIfOff_NeedsGate(time);
            DropUntil(Math.Min(revision, committed.Revision));
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, revision, isTime: false, cancellationToken);

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, unixMicroseconds, isTime: true, cancellationToken);

    public ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, StoreLimits.MaxOperations);
        HistoryRules.ThrowIfNoPosition(after, nameof(after));
        HistoryRules.ThrowIfNoRevision(last, nameof(last));
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
        {
            ThrowIfOff_NeedsGate(time);
            if (IsAfter(_dropped, after))
                throw new HistoryCompactedException(Math.Max(_floor, _dropped.Revision));
            var page = _states.Where(state => IsAfter(state.Position, after) && state.Position.Revision <= last).Take(limit + 1).ToList();
            return new(new ChangePage(
                [.. page.Take(limit).Select(state => new StoredChange(state.Key, state.Position, StateAfter(state.Key, state.Position).Entry))],
                page.Count > limit));
        }
    }

    public async IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ChangePosition position;
        var time = now();
        lock (gate)
        {
            ThrowIfOff_NeedsGate(time);
            position = after ?? ChangePosition.EndOf(committed.Revision);
        }

        while (true)
        {
            Task changed;
            lock (gate)
                changed = _changed.Task;
            var page = await ReadChangesAsync(position, StoreLimits.MaxNumber, PageSize, cancellationToken).ConfigureAwait(false);
            if (page.Changes is [.., var last])
            {
                position = last.Position;
                yield return page;
            }
            else
            {
                await WaitAsync(changed, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Keeps the states that a transaction is about to change. Call with the gate held.</summary>
    public void Keep(IEnumerable<string> changed, long revision)
    {
        if (_limits is null)
            return;
        var number = 0;
        foreach (var key in changed)
        {
            var before = committed.Entries.GetValueOrDefault(key);
            _states.Add(new KeptState(key, new ChangePosition(revision, ++number), before?.ModifyRevision ?? LastChangeOf(key), before, lifetimes.EndTime_NeedsGate(key)));
            DropVersions(key, revision - MicrosecondsForWatches);
        }

        if (number == 0)
            return;
        TellWatchers();
        if (_limits.MaxAge is { } age)
            DropUntil(revision - (age.Ticks / TimeSpan.TicksPerMicrosecond));
    }

    private ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ThrowIfUnreadable(keys, revision);
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
        {
            ThrowIfOff_NeedsGate(time);
            var states = keys.Select(key => StateAfter(key, ChangePosition.EndOf(revision))).ToList();
            var oldest = states.Select(state => state.Since).Append(_floor).Max();
            return revision < oldest ? throw new HistoryCompactedException(oldest) : new([.. states.Select(state => isTime && state.End <= revision ? null : state.Entry)]);
        }
    }

    // Waits for the next change, or until an entry ends at a time.
    private async Task WaitAsync(Task changed, CancellationToken cancellationToken)
    {
        var time = now();
        TimeSpan? nextEnd;
        lock (gate)
            nextEnd = lifetimes.NextEnd_NeedsGate(time);
        try
        {
            await changed.WaitAsync(nextEnd < LongestWait ? nextEnd.Value : LongestWait, clock, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The next read removes the entry.
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static bool IsAfter(ChangePosition one, ChangePosition other) => (one.Revision, one.Number).CompareTo((other.Revision, other.Number)) > 0;

    private (long Since, StoredEntry? Entry, long? End) StateAfter(string key, ChangePosition position)
    {
        if (_states.Find(state => state.Key == key && IsAfter(state.Position, position)) is { } kept)
            return (kept.Since, kept.Before, kept.End);
        var entry = committed.Entries.GetValueOrDefault(key);
        return (entry?.ModifyRevision ?? LastChangeOf(key), entry, lifetimes.EndTime_NeedsGate(key));
    }

    private long LastChangeOf(string key) => _states.FindLast(state => state.Key == key)?.Position.Revision ?? 0;

    private void DropVersions(string key, long until)
    {
        if (_limits!.MaxVersions is not { } most)
            return;
        for (var extra = _states.Count(state => state.Key == key) - most; extra > 0; extra--)
        {
            var oldest = _states.FindIndex(state => state.Key == key);
            if (_states[oldest].Position.Revision > until)
                return;
            Drop(oldest, 1);
        }
    }

    private void DropUntil(long revision)
    {
        _floor = Math.Max(_floor, revision);
        Drop(0, _states.TakeWhile(state => state.Position.Revision <= revision).Count());
    }

    private void Drop(int first, int count)
    {
        if (count == 0)
            return;
        var last = _states[first + count - 1].Position;
        _dropped = IsAfter(last, _dropped) ? last : _dropped;
        _states.RemoveRange(first, count);
    }

    private void TellWatchers()
    {
        _changed.SetResult();
        _changed = NewSignal();
    }

    // Also removes the entries that have ended until then, as each call does.
    private void ThrowIfOff_NeedsGate(long time)
    {
        if (_limits is null)
            throw HistoryRules.NoHistory();
        lifetimes.RemoveEnded_NeedsGate(this, time);
    }

    /// <summary>The state of an entry before a change.</summary>
    /// <param name="Key">The key of the entry.</param>
    /// <param name="Position">The position of the change.</param>
    /// <param name="Since">The revision of the change before.</param>
    /// <param name="Before">The entry before the change, or null.</param>
    /// <param name="End">The time at which that entry was to end, or null.</param>
    private sealed record KeptState(string Key, ChangePosition Position, long Since, StoredEntry? Before, long? End);
}
