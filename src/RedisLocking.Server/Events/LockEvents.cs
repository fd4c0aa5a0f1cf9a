using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>
/// Collects the events from this service instance, other instances and polls, and passes them to the observers and lease metrics. The other service
/// instances are reached through <see cref="IReplicas"/>.
/// </summary>
internal sealed class LockEvents
{
    private readonly LeaseEventMerger _merger;
    private readonly IReplicas _replicas;
    private readonly ILockMessageObserver _messageObserver;
    private readonly LossDetector _lossDetector;
    private readonly HoldTimeRecorder _holdTimes;

    public LockEvents(
        IReplicas replicas, IEnumerable<ILockObserver> observers, ILockMessageObserver messageObserver, LossDetector lossDetector, LockMetrics metrics,
        TimeProvider time)
    {
        ILockObserver[] observerArray = [.. observers];
        var output = new InferredEndBuffer(time, lockEvent =>
        {
            foreach (var observer in observerArray)
                observer.Observe(lockEvent);
        });
        _merger = new LeaseEventMerger(new KnownLeaseIndex(metrics), lossDetector, output);
        _replicas = replicas;
        _messageObserver = messageObserver;
        _lossDetector = lossDetector;
        _holdTimes = new HoldTimeRecorder(metrics);
        replicas.OnReceived = Apply;
    }

    /// <summary>Reports an event of this instance to the local observers and to the other instances.</summary>
    public void Report(LockEvent lockEvent)
    {
        if (lockEvent is { Type: LockEventType.Granted, LeaseId: { } id })
            _holdTimes.RecordAcquisition(id, lockEvent.At);
        Apply(lockEvent);
        _replicas.Publish(lockEvent);
    }

    /// <summary>Reports the release of a lease, unless an instance has already reported it.</summary>
    public void ReportReleased(IDetachedLease lease, DateTimeOffset at)
    {
        if (!_lossDetector.IsReleased(lease.LeaseId))
            Report(new LockEvent(LockEventType.Released, lease.Name.Value, at, LeaseId: lease.LeaseId, Owner: lease.Owner, Token: lease.FencingToken));
    }

    /// <summary>Reports that a client used a lease that is no longer valid. It counts as lost unless it was released.</summary>
    public void ReportGone(IDetachedLease lease) => _lossDetector.RecordGone(lease, _merger.Find(lease.LeaseId));

    /// <inheritdoc cref="LeaseEventMerger.ApplyPoll"/>
    public void ApplyPoll(IReadOnlyList<LockInfo> locks, DateTimeOffset startedAt, DateTimeOffset now) => _merger.ApplyPoll(locks, startedAt, now);

    /// <inheritdoc cref="LeaseEventMerger.StopPolling"/>
    public void StopPolling(IReadOnlyList<LockInfo> polledLocks) => _merger.StopPolling(polledLocks);

    /// <inheritdoc cref="LeaseEventMerger.PublishDue"/>
    public void PublishDue() => _merger.PublishDue();

    // The metrics need every message, even one that the observers don't receive because the end of the lease was already reported.
    private void Apply(LockEvent lockEvent)
    {
        if (lockEvent is { Type: LockEventType.Released, LeaseId: { } id })
        {
            _lossDetector.RecordRelease(id);
            _holdTimes.RecordRelease(id, lockEvent.At);
        }
        else if (lockEvent.Type == LockEventType.Forced)
        {
            _lossDetector.RecordForcedRelease(lockEvent.Name);
        }

        _messageObserver.Observe(lockEvent);
        _merger.Apply(lockEvent);
    }
}
