using System.Runtime.CompilerServices;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Represents the history of an <see cref="InMemoryVersionedStore"/>. The store's gate guards it.</summary>
internal sealed class MemoryHistory(MemoryEntries committed, MemoryLifetimes lifetimes, Lock gate, TimeProvider clock, Func<long> now) : IRangeHistory
{
    private const int PageSize = 100;

    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    private RetainedStates? _states;
    private TaskCompletionSource _changed = NewSignal();

    public ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
        {
            if (_states is null)
            {
                committed.Revision = Math.Max(committed.Revision + 1, time);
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
            NotifyWatchers();
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ValidateRevision(revision, nameof(revision));
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
            GetStates_NeedsGate(time).DropUntil(Math.Min(revision, committed.Revision));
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
        var (changes, reached, hasMore) = Scan(range, after, last, limit, cancellationToken);
        return new(ChangePages.CreateForRead(changes, reached, hasMore));
    }

    public IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default) =>
        WatchRangeAsync(KeyRange.All, after, cancellationToken).Where(page => page.Changes.Count > 0);

    public async IAsyncEnumerable<ChangePage> WatchRangeAsync(
        KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ChangePosition position;
        var time = now();
        lock (gate)
        {
            GetStates_NeedsGate(time);
            position = after ?? ChangePosition.EndOf(committed.Revision);
        }

        var reported = position;
        while (true)
        {
            Task changed;
            lock (gate)
                changed = _changed.Task;
            var (changes, reached, hasMore) = Scan(range, position, StoreLimits.MaxNumber, PageSize, cancellationToken);
            position = reached;
            var page = ChangePages.CreateForWatch(changes, position, hasMore, ref reported);
            if (page is not null)
                yield return page;
            else if (!hasMore)
                await WaitAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Records the states that a transaction is about to change. The caller must hold the gate.</summary>
    public void Record(IEnumerable<string> changed, long revision)
    {
        if (_states is null)
            return;

        var hasChanges = _states.Record(changed, revision);
        if (hasChanges)
            NotifyWatchers();
    }

    private (IReadOnlyList<StoredChange> Changes, ChangePosition Reached, bool HasMore) Scan(
        KeyRange range, ChangePosition after, long last, int limit, CancellationToken cancellationToken)
    {
        HistoryRules.ValidatePageRequest(range, after, last, limit);
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
            return GetStates_NeedsGate(time).Scan(range, after, last, limit);
    }

    private ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ValidateRead(keys, revision);
        cancellationToken.ThrowIfCancellationRequested();
        var time = now();
        lock (gate)
            return new(GetStates_NeedsGate(time).Read(keys, revision, isTime));
    }

    // Waits until the next change, or until the next entry expires.
    private async Task WaitAsync(Task changed, CancellationToken cancellationToken)
    {
        var time = now();
        TimeSpan? nextExpiration;
        lock (gate)
            nextExpiration = lifetimes.GetTimeUntilNextExpiration_NeedsGate(time);
        try
        {
            await changed.WaitAsync(nextExpiration < MaxWait ? nextExpiration.Value : MaxWait, clock, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The next read removes the entry.
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void NotifyWatchers()
    {
        _changed.SetResult();
        _changed = NewSignal();
    }

    // Returns the retained states. Like every call to the store, it first removes the entries that have expired.
    private RetainedStates GetStates_NeedsGate(long time)
    {
        var states = _states ?? throw HistoryRules.CreateNotEnabledException();
        lifetimes.RemoveExpired_NeedsGate(this, time);
        return states;
    }
}
