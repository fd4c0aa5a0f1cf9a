using System.Runtime.CompilerServices;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Provides access to the previous states and the changes of the entries in an <see cref="InMemoryVersionedStore"/>. The store's lock, called the gate,
/// guards this object. Timestamps are Unix times in microseconds.
/// </summary>
internal sealed class MemoryHistory(
    MemoryEntries committed, MemoryLifetimes lifetimes, Lock gate, TimeProvider clock, Func<long> getUnixMicroseconds) : IRangeHistory
{
    private const int PageSize = 100;

    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    private RetainedStates? _states;
    private TaskCompletionSource _changed = NewSignal();

    public ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        cancellationToken.ThrowIfCancellationRequested();
        var now = getUnixMicroseconds();
        lock (gate)
        {
            if (_states is null)
            {
                // The history starts at a new revision. Revisions are Unix times in microseconds, and increase even if the clock doesn't.
                committed.Revision = Math.Max(committed.Revision + 1, now);
                _states = new RetainedStates(committed, lifetimes, committed.Revision);
            }

            _states.Limits = limits;
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask DisableAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (gate)
        {
            _states = null;
            NotifyWatchers_NeedsGate();
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ValidateRevision(revision, nameof(revision));
        cancellationToken.ThrowIfCancellationRequested();
        var now = getUnixMicroseconds();
        lock (gate)
            RemoveExpiredAndGetStates_NeedsGate(now).RemoveThrough(Math.Min(revision, committed.Revision));
        return ValueTask.CompletedTask;
    }

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, revision, isTime: false, cancellationToken);

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(
        IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, unixMicroseconds, isTime: true, cancellationToken);

    public ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default) =>
        ReadRangeChangesAsync(KeyRange.All, after, last, limit, cancellationToken);

    public ValueTask<ChangePage> ReadRangeChangesAsync(
        KeyRange range, ChangePosition after, long last, int limit, CancellationToken cancellationToken = default)
    {
        var (changes, nextCursor, hasMore) = Scan(range, after, last, limit, cancellationToken);
        return new(ChangePages.CreateForRead(changes, nextCursor, hasMore));
    }

    public IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default) =>
        WatchRangeAsync(KeyRange.All, after, cancellationToken).Where(page => page.Changes.Count > 0);

    public async IAsyncEnumerable<ChangePage> WatchRangeAsync(
        KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ChangePosition position;
        var now = getUnixMicroseconds();
        lock (gate)
        {
            _ = RemoveExpiredAndGetStates_NeedsGate(now); // Throws if the history is disabled.
            position = after ?? ChangePosition.EndOf(committed.Revision);
        }

        var lastReportedPosition = position;
        while (true)
        {
            // Get the task before the scan, so that no change is missed between the scan and the wait.
            Task changed;
            lock (gate)
                changed = _changed.Task;
            var (changes, nextCursor, hasMore) = Scan(range, position, StoreLimits.MaxNumber, PageSize, cancellationToken);
            position = nextCursor;
            var page = ChangePages.CreateForWatch(changes, position, hasMore, ref lastReportedPosition);
            if (page is not null)
                yield return page;
            else if (!hasMore)
                await WaitForChangeAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Records the states that a transaction is about to change. The caller must hold the gate.</summary>
    public void Record_NeedsGate(IEnumerable<string> changedKeys, long revision)
    {
        if (_states is null)
            return;

        var hasChanges = _states.Record(changedKeys, revision);
        if (hasChanges)
            NotifyWatchers_NeedsGate();
    }

    private (IReadOnlyList<StoredChange> Changes, ChangePosition NextCursor, bool HasMore) Scan(
        KeyRange range, ChangePosition after, long maxRevision, int limit, CancellationToken cancellationToken)
    {
        HistoryRules.ValidatePageRequest(range, after, maxRevision, limit);
        cancellationToken.ThrowIfCancellationRequested();
        var now = getUnixMicroseconds();
        lock (gate)
            return RemoveExpiredAndGetStates_NeedsGate(now).Scan(range, after, maxRevision, limit);
    }

    // If isTime is true, the revision is a point in time, and the result is null for entries that had expired by then.
    private ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ValidateRead(keys, revision);
        cancellationToken.ThrowIfCancellationRequested();
        var now = getUnixMicroseconds();
        lock (gate)
            return new(RemoveExpiredAndGetStates_NeedsGate(now).Read(keys, revision, isTime));
    }

    // Waits until the next change, or until the next entry expires.
    private async Task WaitForChangeAsync(Task changed, CancellationToken cancellationToken)
    {
        var now = getUnixMicroseconds();
        TimeSpan? nextExpiration;
        lock (gate)
            nextExpiration = lifetimes.GetTimeUntilNextExpiration_NeedsGate(now);
        var timeout = nextExpiration < MaxWait ? nextExpiration.Value : MaxWait;
        try
        {
            await changed.WaitAsync(timeout, clock, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // An entry might have expired. The next scan removes it and reports the deletion.
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void NotifyWatchers_NeedsGate()
    {
        _changed.SetResult();
        _changed = NewSignal();
    }

    // Returns the retained states. Like every read of entries, it first removes the entries that have expired. Throws if the history is disabled.
    private RetainedStates RemoveExpiredAndGetStates_NeedsGate(long now)
    {
        var states = _states ?? throw HistoryRules.CreateNotEnabledException();
        lifetimes.RemoveExpired_NeedsGate(this, now);
        return states;
    }
}
