using System.Diagnostics.Metrics;

namespace RedisLocking.Diagnostics;

/// <summary>
/// Records the metrics of the <c>RedisLocking</c> meter. Durations are in seconds. The suggested buckets range from a loopback round trip to
/// the longest wait that a request can tolerate.
/// </summary>
internal sealed class LockMetrics : IDisposable
{
    public const string MeterName = "RedisLocking";

    public static readonly InstrumentAdvice<double> DurationBuckets = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300],
    };

    private static readonly InstrumentAdvice<int> LocksPerCallBuckets = new() { HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32] };
    private static readonly InstrumentAdvice<int> QueueLengthBuckets = new() { HistogramBucketBoundaries = [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024] };

    private readonly MeasurementWriter _writer = new();
    private readonly Meter _meter;
    private readonly bool _ownsMeter;
    private readonly Counter<long> _acquisitions;
    private readonly Histogram<double> _waitDurations;
    private readonly Histogram<double> _holdDurations;
    private readonly Counter<long> _releases;
    private readonly Counter<long> _renewals;
    private readonly Counter<long> _lostLeases;
    private readonly UpDownCounter<long> _heldLeases;
    private readonly Counter<long> _sweptLeases;
    private readonly Histogram<int> _queueLengths;
    private readonly Counter<long> _handoffs;
    private readonly Counter<long> _expiredHandoffs;
    private readonly Counter<long> _deadlocks;
    private readonly Counter<long> _victims;
    private readonly Histogram<int> _locksPerCall;

    public LockMetrics(IMeterFactory? factory)
    {
        // A factory disposes the meters that it creates.
        _ownsMeter = factory is null;
        _meter = factory?.Create(MeterName) ?? new Meter(MeterName);
        _acquisitions = _meter.CreateCounter<long>("redislocking.acquisitions", "{acquisition}", "Attempts to acquire a lock, by kind and result.");
        _waitDurations = _meter.CreateHistogram(
            "redislocking.wait.duration", "s", "Time from an acquire call to its result, by kind and result.", advice: DurationBuckets);
        _holdDurations = _meter.CreateHistogram("redislocking.hold.duration", "s", "Time for which a lease was held, by kind.", advice: DurationBuckets);
        _releases = _meter.CreateCounter<long>("redislocking.releases", "{release}", "Releases, by kind and result.");
        _renewals = _meter.CreateCounter<long>("redislocking.renewals", "{renewal}", "Renewals, by kind and result.");
        _lostLeases = _meter.CreateCounter<long>("redislocking.leases.lost", "{lease}", "Leases that were lost before their release, by kind and reason.");
        _heldLeases = _meter.CreateUpDownCounter<long>("redislocking.leases.held", "{lease}", "Leases that are currently held, by kind.");
        _sweptLeases = _meter.CreateCounter<long>(
            "redislocking.sweeps", "{lease}", "Leases without a holder in this process that were found in Redis and deleted.");
        _queueLengths = _meter.CreateHistogram(
            "redislocking.queue.length",
            "{waiter}",
            "Waiters ahead of a new waiter, by kind and queue: the queue of this process (local) or of all processes (remote).",
            advice: QueueLengthBuckets);
        _handoffs = _meter.CreateCounter<long>(
            "redislocking.handoffs",
            "{handoff}",
            "Locks handed off to waiters, by kind and method: local (within the process), remote (by message) or promoted (found by polling).");
        _expiredHandoffs = _meter.CreateCounter<long>(
            "redislocking.claims.expired", "{claim}", "Handoffs whose window expired before the waiter accepted the lock, by kind.");
        _deadlocks = _meter.CreateCounter<long>(
            "redislocking.deadlocks", "{deadlock}", "Wait cycles whose victim is in this process, by the kind of lock that it waits for.");
        _victims = _meter.CreateCounter<long>("redislocking.deadlock.victims", "{wait}", "Waits that were aborted to break a cycle, by kind.");
        _locksPerCall = _meter.CreateHistogram(
            "redislocking.call.locks", "{lock}", "Locks that shared a script call, by operation.", advice: LocksPerCallBuckets);
        ZeroCounts.Register(_meter, AddZerosToAllCounters);
    }

    public bool MeasuresWaits => _acquisitions.Enabled || _waitDurations.Enabled;

    public bool MeasuresHolds => _holdDurations.Enabled;

    public void RecordAcquisition(string kind, string result, TimeSpan waited)
    {
        Add(_acquisitions, 1, kind, LockTags.Result, result);
        Record(_waitDurations, waited.TotalSeconds, kind, LockTags.Result, result);
    }

    /// <summary>Changes the number of held leases by <paramref name="count"/>, which is negative for leases that are no longer held.</summary>
    public void ChangeHeldCount(string kind, int count = 1) => Add(_heldLeases, count, kind);

    public void RecordHoldDuration(string kind, TimeSpan duration) => Record(_holdDurations, duration.TotalSeconds, kind);

    public void RecordLoss(string kind, string reason) => Add(_lostLeases, 1, kind, LockTags.Reason, reason);

    public void RecordRelease(string kind, string result) => Add(_releases, 1, kind, LockTags.Result, result);

    public void RecordRenewal(string kind, string result) => Add(_renewals, 1, kind, LockTags.Result, result);

    public void RecordQueueLength(string kind, string queue, int waitersAhead) => Record(_queueLengths, waitersAhead, kind, LockTags.Queue, queue);

    public void RecordHandoff(string kind, string method) => Add(_handoffs, 1, kind, LockTags.Handoff, method);

    public void RecordExpiredHandoff(string kind) => Add(_expiredHandoffs, 1, kind);

    public void RecordDeadlock(string kind) => Add(_deadlocks, 1, kind);

    public void RecordVictim(string kind) => Add(_victims, 1, kind);

    public void RecordBatchSize(string operation, int locks) => _writer.Record(_locksPerCall, locks, new MeasurementTags(LockTags.Operation, operation));

    public void RecordSweep() => _writer.Add(_sweptLeases, 1, tags: default);

    /// <inheritdoc cref="MeasurementWriter.FlushAsync"/>
    public Task FlushAsync() => _writer.FlushAsync();

    public void Dispose()
    {
        if (_ownsMeter)
            _meter.Dispose();
    }

    /// <summary>Adds 0 to each counter series, for the reason that <see cref="ZeroCounts"/> explains.</summary>
    private void AddZerosToAllCounters()
    {
        _writer.Add(_sweptLeases, 0, tags: default);
        foreach (var kind in LockKinds.All)
        {
            ReadOnlySpan<Instrument<long>> countersByKind = [_heldLeases, _expiredHandoffs, _deadlocks, _victims];
            foreach (var counter in countersByKind)
                Add(counter, 0, kind);
            AddZeros(_acquisitions, kind, LockTags.Result, LockResults.AcquireResults);
            AddZeros(_releases, kind, LockTags.Result, LockResults.ReleaseResults);
            AddZeros(_renewals, kind, LockTags.Result, LockResults.RenewalResults);
            AddZeros(_lostLeases, kind, LockTags.Reason, LockResults.LossReasons);
            AddZeros(_handoffs, kind, LockTags.Handoff, LockResults.HandoffMethods);
        }
    }

    private void AddZeros(Counter<long> counter, string kind, string tag, string[] values)
    {
        foreach (var value in values)
            Add(counter, 0, kind, tag, value);
    }

    private void Add(Instrument<long> counter, long count, string kind, string? tag = null, string? value = null)
    {
        if (counter.Enabled && kind != LockKinds.Unmeasured)
            _writer.Add(counter, count, new MeasurementTags(LockTags.Kind, kind, tag, value));
    }

    private void Record<T>(Histogram<T> histogram, T sample, string kind, string? tag = null, string? value = null)
        where T : struct
    {
        if (histogram.Enabled && kind != LockKinds.Unmeasured)
            _writer.Record(histogram, sample, new MeasurementTags(LockTags.Kind, kind, tag, value));
    }
}
