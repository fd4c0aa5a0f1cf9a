using System.Diagnostics.Metrics;
using RedisLocking.Diagnostics;

namespace RedisLocking.Optimistic.Diagnostics;

/// <summary>Records the metrics of the <c>RedisLocking.Optimistic</c> meter.</summary>
internal sealed class StoreMetrics : IDisposable
{
    public const string MeterName = "RedisLocking.Optimistic";

    private readonly Meter? _ownedMeter;
    private readonly Histogram<double> _callDuration;
    private readonly UpDownCounter<long> _watches;
    private readonly Counter<long> _changes;
    private readonly Counter<long> _historyMisses;

    public StoreMetrics(IMeterFactory? factory)
    {
        // A factory disposes the meters that it creates.
        var meter = factory?.Create(MeterName);
        if (meter is null)
        {
            meter = new Meter(MeterName);
            _ownedMeter = meter;
        }

        _callDuration = meter.CreateHistogram(
            "redislocking.store.call.duration", "s", "The duration of a store call, by operation and result.", advice: LockMetrics.DurationBuckets);
        _watches = meter.CreateUpDownCounter<long>("redislocking.store.watches", "{watch}", "Watches that are open now.");
        _changes = meter.CreateCounter<long>("redislocking.store.watch.changes", "{change}", "Changes that watches have returned.");
        _historyMisses = meter.CreateCounter<long>(
            "redislocking.store.history.misses", "{read}", "Reads and watches that needed history that is no longer retained.");
        ZeroCounts.Register(meter, () =>
        {
            _watches.Add(0);
            _changes.Add(0);
            _historyMisses.Add(0);
        });
    }

    public bool IsCallDurationEnabled => _callDuration.Enabled;

    public void RecordCall(string operation, bool succeeded, TimeSpan duration) =>
        _callDuration.Record(duration.TotalSeconds, new(LockTags.Operation, operation), new(LockTags.Result, succeeded ? "answered" : "failed"));

    public void RecordWatchOpened() => _watches.Add(1);

    public void RecordWatchClosed() => _watches.Add(-1);

    public void RecordChanges(int changes) => _changes.Add(changes);

    public void RecordHistoryMiss() => _historyMisses.Add(1);

    public void Dispose() => _ownedMeter?.Dispose();
}
