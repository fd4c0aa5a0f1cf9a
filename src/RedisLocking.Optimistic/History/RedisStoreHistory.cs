using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using RedisLocking.Connections;
using RedisLocking.Core.Optimistic;
using RedisLocking.Elections;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Diagnostics;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Timing;

namespace RedisLocking.Optimistic.History;

/// <summary>Provides access to the previous states and the changes of the entries in a <see cref="RedisVersionedStore"/>.</summary>
internal sealed class RedisStoreHistory : IRangeHistory, IDisposable
{
    // The outcomes that the scripts return. Compacted is returned by read.lua, and MoreToRemove by manage.lua.
    private const int NoHistory = 0;
    private const int Compacted = 1;
    private const int MoreToRemove = 2;

    private readonly StoreCallDispatcher _calls;
    private readonly StoreKeys _keys;
    private readonly StoreMetrics _metrics;
    private readonly WatchReader _reader;

    // Provides the timers for watches. Created on demand, because only watches need it.
    private readonly Lazy<TimingWheel> _wheel;

    public RedisStoreHistory(StoreCallDispatcher calls, StoreKeys keys, RedisConnection connection, MonotonicClock clock, StoreMetrics metrics)
    {
        _calls = calls;
        _keys = keys;
        _metrics = metrics;
        _wheel = new(() => new TimingWheel(clock));
        _reader = new WatchReader(query => ScanAsync(query, CancellationToken.None), CreateChangeSignal);

        ChangeSignal CreateChangeSignal()
        {
            var wheel = _wheel.Value;
            StoreKey? slotKey = connection.Cluster.IsKnownToBeCluster ? keys.GetRangeKey(KeyRange.All) : null;
            return new ChangeSignal(connection, wheel, clock, keys.GetChangeChannel(slotKey));
        }
    }

    public async ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        var maxAge = HistoryRules.ToMicroseconds(limits.MaxAge) ?? 0;
        var maxAgeOfDeleted = HistoryRules.ToMicroseconds(limits.MaxAgeOfDeleted) ?? 0;
        var part = CreateCommand("on", limits.MaxVersions ?? 0, maxAge, maxAgeOfDeleted);
        part.Add(_keys.Partition ?? "");
        await ManageUntilCompleteAsync(part, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisableAsync(CancellationToken cancellationToken = default) =>
        await ManageUntilCompleteAsync(CreateCommand("off"), cancellationToken).ConfigureAwait(false);

    public async ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ValidateRevision(revision, nameof(revision));
        var outcome = await ManageUntilCompleteAsync(CreateCommand("compact", revision), cancellationToken).ConfigureAwait(false);
        if (outcome == NoHistory)
            throw HistoryRules.CreateNotEnabledException();
    }

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, revision, isTime: false, cancellationToken);

    public ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(
        IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
        ReadStatesAsync(keys, unixMicroseconds, isTime: true, cancellationToken);

    public ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default) =>
        ReadRangeChangesAsync(KeyRange.All, after, last, limit, cancellationToken);

    public async ValueTask<ChangePage> ReadRangeChangesAsync(
        KeyRange range, ChangePosition after, long last, int limit, CancellationToken cancellationToken = default)
    {
        HistoryRules.ValidatePageRequest(range, after, last, limit);
        var cursor = ReadCursor.At(after);
        var query = new ChangeQuery([(range, cursor)], limit) { LastRevision = last };
        var scan = await ScanAsync(query, cancellationToken).ConfigureAwait(false);
        if (scan.FindError(range, cursor) is { } error)
        {
            _metrics.RecordHistoryMiss();
            throw error;
        }

        return ChangePages.CreateForRead(scan.Changes, scan.Reached ?? after, scan.HasMore);
    }

    public IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default) =>
        WatchRangeAsync(KeyRange.All, after, cancellationToken).Where(page => page.Changes.Count > 0);

    public async IAsyncEnumerable<ChangePage> WatchRangeAsync(
        KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(range);
        ChangePosition start;
        if (after is { } position)
        {
            start = position;
        }
        else
        {
            var lastRevision = await ReadLastRevisionAsync(cancellationToken).ConfigureAwait(false);
            start = ChangePosition.EndOf(lastRevision);
        }

        HistoryRules.ValidatePosition(start, nameof(after));
        var watch = _reader.Add(range, start);
        try
        {
            _metrics.RecordWatchOpened();
            while (true)
            {
                var page = await TakeAsync(watch, cancellationToken).ConfigureAwait(false);
                if (page is null)
                    break;

                _metrics.RecordChanges(page.Changes.Count);
                yield return page;
            }

            if (watch.Failure is HistoryCompactedException)
                _metrics.RecordHistoryMiss();
            ExceptionDispatchInfo.Throw(watch.Failure!);
        }
        finally
        {
            _reader.Remove(watch);
            _metrics.RecordWatchClosed();
        }
    }

    public async Task<ChangeScan> ScanAsync(ChangeQuery query, CancellationToken cancellationToken)
    {
        var reply = await _calls.RunAsync(query.ToCall(_keys), cancellationToken).ConfigureAwait(false);
        return new ChangeScan(reply, query.IncludesNewest);
    }

    /// <summary>Removes expired entries. The call only reads the current revision, but the script removes expired entries as a side effect.</summary>
    /// <param name="slotKey">A key in the hash slot of the entries.</param>
    public Task RemoveExpiredAsync(StoreKey slotKey) => ManageAsync(HistoryCall.ReadRevisionKind, CreateCommand("last"), CancellationToken.None, slotKey);

    public void Dispose()
    {
        _reader.Dispose();
        if (_wheel.IsValueCreated)
            _wheel.Value.Dispose();
    }

    // Encodes a command of manage.lua and its arguments.
    private static PartWriter CreateCommand(string command, params ReadOnlySpan<long> numbers)
    {
        var part = new PartWriter();
        part.Add(1); // The number of keys.
        part.Add(command);
        foreach (var number in numbers)
            part.Add(number);
        return part;
    }

    private Task<ChangePage?> TakeAsync(Watch watch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return _reader.TakeAsync(watch).WaitAsync(cancellationToken);
    }

    // If isTime is true, the revision is a Unix time in microseconds, and entries that had expired by then are omitted.
    private async ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(
        IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ValidateRead(keys, revision);
        var part = new PartWriter();
        part.Add(keys.Count); // The number of Redis keys.
        part.Add(revision);
        part.Add(isTime ? 1 : 0);
        part.Add(keys.Count); // The number of application keys that follow.
        foreach (var key in keys)
            part.Add(key);
        var call = new HistoryCall(HistoryCall.ReadStatesKind, [.. keys.Select(_keys.GetEntryKey)], part);
        var reply = await _calls.RunAsync(call, cancellationToken).ConfigureAwait(false);
        var outcome = reply.ReadNumber();
        if (outcome == NoHistory)
            throw HistoryRules.CreateNotEnabledException();
        if (outcome == Compacted)
        {
            var oldestRevision = reply.ReadNumber();
            _metrics.RecordHistoryMiss();
            throw new HistoryCompactedException(oldestRevision);
        }

        return [.. keys.Select(key => reply.ReadEntry(key))];
    }

    // Each call removes a limited number of states, so that Redis can serve other clients in between.
    private async Task<long> ManageUntilCompleteAsync(PartWriter part, CancellationToken cancellationToken)
    {
        long outcome;
        do
            outcome = await ManageAsync(HistoryCall.ManageKind, part, cancellationToken).ConfigureAwait(false);
        while (outcome == MoreToRemove);
        return outcome;
    }

    private async Task<long> ReadLastRevisionAsync(CancellationToken cancellationToken)
    {
        var revision = await ManageAsync(HistoryCall.ReadRevisionKind, CreateCommand("last"), cancellationToken).ConfigureAwait(false);
        return revision > 0 ? revision : throw HistoryRules.CreateNotEnabledException();
    }

    private async Task<long> ManageAsync(CallKind kind, PartWriter part, CancellationToken cancellationToken, StoreKey? slotKey = null)
    {
        var call = new HistoryCall(kind, [slotKey ?? _keys.GetRangeKey(KeyRange.All)], part);
        var reply = await _calls.RunAsync(call, cancellationToken).ConfigureAwait(false);
        return reply.ReadNumber();
    }
}
