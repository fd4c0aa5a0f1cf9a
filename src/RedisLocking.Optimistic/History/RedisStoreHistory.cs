using System.Globalization;
using System.Runtime.CompilerServices;
using RedisLocking.Connections;
using RedisLocking.Elections;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Diagnostics;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Optimistic.History;

/// <summary>The history of a <see cref="RedisVersionedStore"/>.</summary>
internal sealed class RedisStoreHistory(StoreCalls calls, StoreKeys storeKeys, RedisConnection connection, MonotonicClock clock, StoreMetrics metrics) : IStoreHistory, IDisposable
{
    private const int IdsPerCall = 500;
    private const int NoHistory = 0, Compacted = 1, Unknown = 3;
    private const int MoreToRemove = 2;

    // Only watches need it.
    private readonly Lazy<TimingWheel> _wheel = new(() => new TimingWheel(clock));
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        await ManageAllAsync("on", limits.MaxVersions ?? 0, (limits.MaxAge?.Ticks ?? 0) / TimeSpan.TicksPerMicrosecond, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisableAsync(CancellationToken cancellationToken = default) =>
        await ManageAllAsync("off", 0, 0, cancellationToken).ConfigureAwait(false);

    public async ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ThrowIfNoRevision(revision, nameof(revision));
        if (await ManageAllAsync("compact", revision, 0, cancellationToken).ConfigureAwait(false) == NoHistory)
            throw HistoryRules.NoHistory();
    }

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, revision, isTime: false, cancellationToken);

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, unixMicroseconds, isTime: true, cancellationToken);

    public async ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default)
    {
        var read = await ReadPageAsync(after, last, limit, isWatch: false, cancellationToken).ConfigureAwait(false);
        return read.Page ?? throw Missed(read.OldestRevision);
    }

    /// <summary>Removes entries that have ended, as each call does.</summary>
    /// <param name="place">A key in their hash slot.</param>
    public Task RemoveEndedAsync(StoreKey place) => ManageAsync(HistoryCall.ReadsRevision, "last", 0, 0, CancellationToken.None, place);

    /// <summary>Finds the first of these changes that the history has. Returns null if it has none.</summary>
    public async Task<ChangePosition?> FindFirstAsync(IEnumerable<ChangePosition> changes, CancellationToken cancellationToken)
    {
        foreach (var some in changes.Chunk(IdsPerCall))
        {
            var part = new PartWriter();
            part.Add(1);
            part.Add(some.Length);
            foreach (var position in some)
                part.Add(TextOf(position));
            var answer = await calls.RunAsync(new HistoryCall(HistoryCall.FindsChanges, [storeKeys.Range(KeyRange.All)], part), cancellationToken).ConfigureAwait(false);
            if (answer.NextNumber() is var place and > 0)
                return some[place - 1];
        }

        return null;
    }

    /// <summary>Reads a page of changes, or finds that the history does not have the change at the position.</summary>
    public async Task<ChangeRead> ReadPageAsync(ChangePosition after, long last, int limit, bool isWatch, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, StoreLimits.MaxOperations);
        HistoryRules.ThrowIfNoPosition(after, nameof(after));
        HistoryRules.ThrowIfNoRevision(last, nameof(last));
        var part = new PartWriter();
        part.Add(1);
        part.Add(TextOf(after));
        part.Add(last);
        part.Add(limit);
        part.Add(StoreLimits.MaxValueBytes);
        part.Add(storeKeys.Prefix);
        part.Add(storeKeys.Partition ?? "");
        part.Add(IsChange(after) ? 1 : 0);
        part.Add(isWatch ? 1 : 0);
        var answer = await calls.RunAsync(new HistoryCall(HistoryCall.ReadsChanges, [storeKeys.Range(KeyRange.All)], part), cancellationToken).ConfigureAwait(false);
        var outcome = answer.NextNumber();
        if (outcome == Unknown)
            return new ChangeRead(Page: null, NextEnd: null, answer.NextNumber());
        ThrowIfNotKept(outcome, answer);
        var hasMore = answer.NextNumber() == 1;
        TimeSpan? nextEnd = answer.NextNumber() is var milliseconds and > 0 ? TimeSpan.FromMilliseconds(milliseconds) : null;
        var changes = new StoredChange[answer.NextNumber()];
        for (var index = 0; index < changes.Length; index++)
        {
            var (position, key) = (PositionOf(answer.NextText()), answer.NextText());
            changes[index] = new StoredChange(key, position, answer.NextEntry(key));
        }

        return new ChangeRead(new ChangePage(changes, hasMore), nextEnd, OldestRevision: 0);
    }

    public async IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var cursor = new ChangeCursor(this, metrics, after ?? ChangePosition.EndOf(await ReadLastRevisionAsync(cancellationToken).ConfigureAwait(false)));
        ChangePage? page = await cursor.ReadAsync(cancellationToken).ConfigureAwait(false);
        StoreKey? place = connection.Cluster.IsKnownToBeCluster ? storeKeys.Range(KeyRange.All) : null;
        var signal = new LeaderChangeSignal(connection, _wheel.Value, clock, storeKeys.ChangedChannel(place));
        await using var listening = signal.ConfigureAwait(false);
        while (true)
        {
            // Changes that are made after this call complete the task, so none is missed between the read and the wait.
            var next = await signal.NextAsync().ConfigureAwait(false);
            do
            {
                if (page is { Changes.Count: > 0 })
                    yield return page;
                page = await TryReadAsync(cursor, cancellationToken).ConfigureAwait(false);
            }
            while (page is { Changes.Count: > 0 });

            if (cursor.NextEnd is { } end)
                signal.WakeIn(end);
            await Task.WhenAny(next, _closed.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
            page = null;
        }
    }

    /// <summary>Counts a read of history that is no longer kept, and returns its exception.</summary>
    public HistoryCompactedException Missed(long oldestRevision)
    {
        metrics.HistoryMissed();
        return new HistoryCompactedException(oldestRevision);
    }

    public void Dispose()
    {
        _closed.TrySetResult();
        if (_wheel.IsValueCreated)
            _wheel.Value.Dispose();
    }

    // A transaction has fewer changes than four digits can count.
    private static bool IsChange(ChangePosition position) => position.Number is > 0 and <= 9999;

    // The ids of History/keep.lua.
    private static string TextOf(ChangePosition position) => position.Number > 9999
        ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}.")
        : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");

    private static ChangePosition PositionOf(string id)
    {
        var dash = id.IndexOf('-', StringComparison.Ordinal);
        return new(long.Parse(id.AsSpan(0, dash), CultureInfo.InvariantCulture), int.Parse(id.AsSpan(dash + 1), CultureInfo.InvariantCulture));
    }

    private async ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ThrowIfUnreadable(keys, revision);
        var part = new PartWriter();
        part.Add(keys.Count);
        part.Add(revision);
        part.Add(isTime ? 1 : 0);
        part.Add(keys.Count);
        foreach (var key in keys)
            part.Add(key);
        var answer = await calls.RunAsync(new HistoryCall(HistoryCall.ReadsStates, [.. keys.Select(storeKeys.Entry)], part), cancellationToken).ConfigureAwait(false);
        ThrowIfNotKept(answer.NextNumber(), answer);
        return [.. keys.Select(key => answer.NextEntry(key))];
    }

    // Each call removes only some of many states, so that Redis serves others in between.
    private async Task<long> ManageAllAsync(string what, long first, long second, CancellationToken cancellationToken)
    {
        long outcome;
        do
            outcome = await ManageAsync(HistoryCall.Manages, what, first, second, cancellationToken).ConfigureAwait(false);
        while (outcome == MoreToRemove);
        return outcome;
    }

    private async Task<long> ReadLastRevisionAsync(CancellationToken cancellationToken) =>
        await ManageAsync(HistoryCall.ReadsRevision, "last", 0, 0, cancellationToken).ConfigureAwait(false) is var revision and > 0 ? revision : throw HistoryRules.NoHistory();

    // Returns null if the store does not answer for now, or was closed during the read. The next read then tries again, or throws.
    private async Task<ChangePage?> TryReadAsync(ChangeCursor cursor, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_closed.Task.IsCompleted, this);
        try
        {
            return await cursor.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (StoreUnavailableException error) when (_closed.Task.IsCompleted || error.InnerException is not StoreFailure { IsLasting: true })
        {
            return null;
        }
    }

    private async Task<long> ManageAsync(CallKind kind, string what, long first, long second, CancellationToken cancellationToken, StoreKey? place = null)
    {
        var part = new PartWriter();
        part.Add(1);
        part.Add(what);
        part.Add(first);
        part.Add(second);
        var answer = await calls.RunAsync(new HistoryCall(kind, [place ?? storeKeys.Range(KeyRange.All)], part), cancellationToken).ConfigureAwait(false);
        return answer.NextNumber();
    }

    private void ThrowIfNotKept(long outcome, PartAnswer answer)
    {
        if (outcome == NoHistory)
            throw HistoryRules.NoHistory();
        if (outcome == Compacted)
            throw Missed(answer.NextNumber());
    }
}

/// <summary>The answer of <c>changes.lua</c>.</summary>
/// <param name="Page">The changes. Null if the history does not have the change at the position.</param>
/// <param name="NextEnd">How long it takes until the next entry ends, if one ends at a time.</param>
/// <param name="OldestRevision">Without a page, the revision after which all changes are kept.</param>
internal sealed record ChangeRead(ChangePage? Page, TimeSpan? NextEnd, long OldestRevision);
