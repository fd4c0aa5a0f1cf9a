using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Collects the events from this service instance, other instances and polls, and passes them to the observers and lease metrics.</summary>
internal sealed class LockEvents
{
    private readonly LeaseEventMerger _leases;
    private readonly IReplicas _replicas;
    private readonly LossDetector _lost;
    private readonly HoldTimeRecorder _holdTimes;

    public LockEvents(IReplicas replicas, IEnumerable<ILockObserver> observers, LossDetector lost, LockMetrics metrics)
    {
        ILockObserver[] observerArray = [.. observers];
        _leases = new LeaseEventMerger(new KnownLeaseIndex(metrics), lost, lockEvent =>
        {
            foreach (var observer in observerArray)
                observer.Observe(lockEvent);
        });
        _replicas = replicas;
        _lost = lost;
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
        if (!_lost.IsReleased(lease.LeaseId))
            Report(new LockEvent(LockEventType.Released, lease.Name.Value, at, LeaseId: lease.LeaseId, Owner: lease.Owner, Token: lease.FencingToken));
    }

    /// <summary>Reports that a client used a lease that is no longer valid. It counts as lost unless it was released.</summary>
    public void ReportGone(IDetachedLease lease) => _lost.RecordGone(lease, _leases.Find(lease.LeaseId));

    /// <inheritdoc cref="LeaseEventMerger.ApplyPoll"/>
    public void ApplyPoll(IReadOnlyList<LockInfo> locks, DateTimeOffset startedAt, DateTimeOffset now) => _leases.ApplyPoll(locks, startedAt, now);

    /// <inheritdoc cref="LeaseEventMerger.StopPolling"/>
    public void StopPolling(IReadOnlyList<LockInfo> polledLocks) => _leases.StopPolling(polledLocks);

    // The metrics need every message, even one that the observers don't receive because the end of the lease was already reported.
    private void Apply(LockEvent lockEvent)
    {
        if (lockEvent is { Type: LockEventType.Released, LeaseId: { } id })
        {
            _lost.RecordRelease(id);
            _holdTimes.RecordRelease(id, lockEvent.At);
        }
        else if (lockEvent.Type == LockEventType.Forced)
        {
            _lost.RecordForcedRelease(lockEvent.Name);
        }

        _leases.Apply(lockEvent);
    }
}
