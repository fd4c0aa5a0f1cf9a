using System.Diagnostics.Metrics;

namespace RedisLocking.Diagnostics;

/// <summary>
/// The meter <c>RedisLocking</c>. Durations are in seconds. The suggested buckets range from a round trip on loopback to
/// the longest wait that a request can tolerate.
/// </summary>
internal sealed class LockMetrics : IDisposable
{
    public const string MeterName = "RedisLocking";

    public static readonly InstrumentAdvice<double> Durations = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300],
    };

    private static readonly InstrumentAdvice<int> LocksPerCall = new() { HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32] };
    private static readonly InstrumentAdvice<int> QueueLengths = new() { HistogramBucketBoundaries = [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024] };

    private readonly MeasurementWriter _writer = new();
    private readonly Meter _meter;
    private readonly bool _ownsMeter;
    private readonly Counter<long> _acquisitions;
    private readonly Histogram<double> _waits;
    private readonly Histogram<double> _holds;
    private readonly Counter<long> _releases;
    private readonly Counter<long> _renewals;
    private readonly Counter<long> _lost;
    private readonly UpDownCounter<long> _held;
    private readonly Counter<long> _swept;
    private readonly Histogram<int> _queueLengths;
    private readonly Counter<long> _handOffs;
    private readonly Counter<long> _expiredClaims;
    private readonly Counter<long> _deadlocks;
    private readonly Counter<long> _victims;
    private readonly Histogram<int> _locksPerCall;

    public LockMetrics(IMeterFactory? factory)
    {
        // A factory disposes the meters that it creates.
        _ownsMeter = factory is null;
        _meter = factory?.Create(MeterName) ?? new Meter(MeterName);
        _acquisitions = _meter.CreateCounter<long>("redislocking.acquisitions", "{acquisition}", "Attempts to acquire, by kind and result.");
        _waits = _meter.CreateHistogram("redislocking.wait.duration", "s", "From the call to its result, by kind and result.", advice: Durations);
        _holds = _meter.CreateHistogram("redislocking.hold.duration", "s", "From the grant to the lease's end, by kind.", advice: Durations);
        _releases = _meter.CreateCounter<long>("redislocking.releases", "{release}", "Releases, by kind and result.");
        _renewals = _meter.CreateCounter<long>("redislocking.renewals", "{renewal}", "Renewals, by kind and result.");
        _lost = _meter.CreateCounter<long>("redislocking.leases.lost", "{lease}", "Leases that ended before their release, by kind and reason.");
        _held = _meter.CreateUpDownCounter<long>("redislocking.leases.held", "{lease}", "Leases held now, by kind.");
        _swept = _meter.CreateCounter<long>("redislocking.sweeps", "{lease}", "Leases without a holder in this process that were found in Redis and deleted.");
        _queueLengths = _meter.CreateHistogram("redislocking.queue.length", "{waiter}", "The waiters in front of a new one, by kind and queue: the queue of this process (local) or of all processes (remote).", advice: QueueLengths);
        _handOffs = _meter.CreateCounter<long>("redislocking.handoffs", "{handoff}", "Grants to waiters, by kind and way: local (inside the process), remote (by message) or promoted (found by asking).");
        _expiredClaims = _meter.CreateCounter<long>("redislocking.claims.expired", "{claim}", "Hand-offs whose claim ended before their waiter could take the lock, by kind.");
        _deadlocks = _meter.CreateCounter<long>("redislocking.deadlocks", "{deadlock}", "Cycles of waits whose chosen victim is in this process, by the kind of lock that it waits for.");
        _victims = _meter.CreateCounter<long>("redislocking.deadlock.victims", "{wait}", "Waits that were ended to break a cycle, by kind.");
        _locksPerCall = _meter.CreateHistogram("redislocking.call.locks", "{lock}", "Locks that shared a script call, by operation.", advice: LocksPerCall);
    }

    public bool MeasuresWaits => _acquisitions.Enabled || _waits.Enabled;

    public bool MeasuresHolds => _holds.Enabled;

    public void Acquired(string kind, string result, TimeSpan waited)
    {
        _writer.Add(_acquisitions, 1, Tags(kind, LockTags.Result, result));
        _writer.Record(_waits, waited.TotalSeconds, Tags(kind, LockTags.Result, result));
    }

    public void Held(string kind) => _writer.Add(_held, 1, Tags(kind));

    public void Ended(string kind, TimeSpan held)
    {
        _writer.Add(_held, -1, Tags(kind));
        _writer.Record(_holds, held.TotalSeconds, Tags(kind));
    }

    public void Lost(string kind, string reason) => _writer.Add(_lost, 1, Tags(kind, LockTags.Reason, reason));

    public void Released(string kind, string result) => _writer.Add(_releases, 1, Tags(kind, LockTags.Result, result));

    public void Renewed(string kind, string result) => _writer.Add(_renewals, 1, Tags(kind, LockTags.Result, result));

    public void Arrived(string kind, string queue, int inFront) => _writer.Record(_queueLengths, inFront, Tags(kind, LockTags.Queue, queue));

    public void HandedOff(string kind, string how) => _writer.Add(_handOffs, 1, Tags(kind, LockTags.HandOff, how));

    public void ClaimExpired(string kind) => _writer.Add(_expiredClaims, 1, Tags(kind));

    public void Deadlocked(string kind) => _writer.Add(_deadlocks, 1, Tags(kind));

    public void VictimEnded(string kind) => _writer.Add(_victims, 1, Tags(kind));

    public void Shared(string operation, int locks) => _writer.Record(_locksPerCall, locks, new MeasurementTags(LockTags.Operation, operation));

    public void Swept() => _writer.Add(_swept, 1, tags: default);

    /// <inheritdoc cref="MeasurementWriter.FlushAsync"/>
    public Task FlushAsync() => _writer.FlushAsync();

    public void Dispose()
    {
        if (_ownsMeter)
            _meter.Dispose();
    }

    private static MeasurementTags Tags(string kind, string? name = null, string? value = null) => new(LockTags.Kind, kind, name, value);
}
