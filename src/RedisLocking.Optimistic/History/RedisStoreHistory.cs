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

/// <summary>Represents the history of a <see cref="RedisVersionedStore"/>.</summary>
internal sealed class RedisStoreHistory : IRangeHistory, IDisposable
{
    private const int NoHistory = 0;
    private const int Compacted = 1;
    private const int MoreToRemove = 2;

    private readonly StoreCalls _calls;
    private readonly StoreKeys _keys;
    private readonly StoreMetrics _metrics;
    private readonly WatchReader _reader;

    // Created on demand, because only watches need it.
    private readonly Lazy<TimingWheel> _wheel;

    public RedisStoreHistory(StoreCalls calls, StoreKeys keys, RedisConnection connection, MonotonicClock clock, StoreMetrics metrics)
    {
        _calls = calls;
        _keys = keys;
        _metrics = metrics;
        _wheel = new(() => new TimingWheel(clock));
        _reader = new WatchReader(
            query => ScanAsync(query, CancellationToken.None),
            () =>
                new LeaderChangeSignal(
                    connection, _wheel.Value, clock, keys.ChangedChannel(connection.Cluster.IsKnownToBeCluster ? keys.Range(KeyRange.All) : null)));
    }

    public async ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        var part = PartOf("on", limits.MaxVersions ?? 0, HistoryRules.Microseconds(limits.MaxAge) ?? 0, HistoryRules.Microseconds(limits.MaxAgeOfDeleted) ?? 0);
        part.Add(_keys.Partition ?? "");
        await ManageAllAsync(part, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisableAsync(CancellationToken cancellationToken = default) =>
        await ManageAllAsync(PartOf("off"), cancellationToken).ConfigureAwait(false);

    public async ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        HistoryRules.ThrowIfNoRevision(revision, nameof(revision));
        if (await ManageAllAsync(PartOf("compact", revision), cancellationToken).ConfigureAwait(false) == NoHistory)
            throw HistoryRules.NoHistory();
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
        HistoryRules.ThrowIfNoPage(range, after, last, limit);
        var place = ReadPlace.At(after);
        var scan = await ScanAsync(new ChangeQuery([(range, place)], limit) { Last = last }, cancellationToken).ConfigureAwait(false);
        return scan.Refusal(range, place) is { } refusal ? throw Counted(refusal) : ChangePages.OfRead(scan.Changes, scan.Reached ?? after, scan.HasMore);
    }

    public IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default) =>
        WatchRangeAsync(KeyRange.All, after, cancellationToken).Where(page => page.Changes.Count > 0);

    public async IAsyncEnumerable<ChangePage> WatchRangeAsync(
        KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(range);
        var first = after ?? ChangePosition.EndOf(await ReadLastRevisionAsync(cancellationToken).ConfigureAwait(false));
        HistoryRules.ThrowIfNoPosition(first, nameof(after));
        var watch = _reader.Add(range, first);
        try
        {
            _metrics.WatchOpened();
            while (await TakeAsync(watch, cancellationToken).ConfigureAwait(false) is { } page)
            {
                _metrics.Watched(page.Changes.Count);
                yield return page;
            }

            ExceptionDispatchInfo.Throw(watch.Failure is HistoryCompactedException missed ? Counted(missed) : watch.Failure!);
        }
        finally
        {
            _reader.Remove(watch);
            _metrics.WatchEnded();
        }
    }

    public async Task<ChangeScan> ScanAsync(ChangeQuery query, CancellationToken cancellationToken) =>
        new(await _calls.RunAsync(query.ToCall(_keys), cancellationToken).ConfigureAwait(false), query.WantsNewest);

    /// <summary>Removes expired entries by making a call that has no other effect.</summary>
    /// <param name="place">A key in the hash slot of the entries.</param>
    public Task RemoveEndedAsync(StoreKey place) => ManageAsync(HistoryCall.ReadsRevision, PartOf("last"), CancellationToken.None, place);

    public void Dispose()
    {
        _reader.Dispose();
        if (_wheel.IsValueCreated)
            _wheel.Value.Dispose();
    }

    private static PartWriter PartOf(string what, params ReadOnlySpan<long> numbers)
    {
        var part = new PartWriter();
        part.Add(1);
        part.Add(what);
        foreach (var number in numbers)
            part.Add(number);
        return part;
    }

    private Task<ChangePage?> TakeAsync(Watch watch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return _reader.TakeAsync(watch).WaitAsync(cancellationToken);
    }

    private async ValueTask<IReadOnlyList<StoredEntry?>> ReadStatesAsync(
        IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        HistoryRules.ThrowIfUnreadable(keys, revision);
        var part = new PartWriter();
        part.Add(keys.Count);
        part.Add(revision);
        part.Add(isTime ? 1 : 0);
        part.Add(keys.Count);
        foreach (var key in keys)
            part.Add(key);
        var answer = await _calls.RunAsync(
            new HistoryCall(HistoryCall.ReadsStates, [.. keys.Select(_keys.Entry)], part), cancellationToken).ConfigureAwait(false);
        return answer.NextNumber() switch
        {
            NoHistory => throw HistoryRules.NoHistory(),
            Compacted => throw Counted(new HistoryCompactedException(answer.NextNumber())),
            _ => [.. keys.Select(key => answer.NextEntry(key))],
        };
    }

    // Each call removes a limited number of states, so that Redis can serve other clients in between.
    private async Task<long> ManageAllAsync(PartWriter part, CancellationToken cancellationToken)
    {
        long outcome;
        do
            outcome = await ManageAsync(HistoryCall.Manages, part, cancellationToken).ConfigureAwait(false);
        while (outcome == MoreToRemove);
        return outcome;
    }

    private async Task<long> ReadLastRevisionAsync(CancellationToken cancellationToken)
    {
        var revision = await ManageAsync(HistoryCall.ReadsRevision, PartOf("last"), cancellationToken).ConfigureAwait(false);
        return revision > 0 ? revision : throw HistoryRules.NoHistory();
    }

    private async Task<long> ManageAsync(CallKind kind, PartWriter part, CancellationToken cancellationToken, StoreKey? place = null)
    {
        var call = new HistoryCall(kind, [place ?? _keys.Range(KeyRange.All)], part);
        var reply = await _calls.RunAsync(call, cancellationToken).ConfigureAwait(false);
        return reply.NextNumber();
    }

    private HistoryCompactedException Counted(HistoryCompactedException missed)
    {
        _metrics.HistoryMissed();
        return missed;
    }
}
