using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Collects the events from this service instance, other instances and polls, and passes them to the observers and lease metrics.</summary>
internal sealed class LockEvents
{
    private readonly HeldLeases _leases;
    private readonly IReplicas _replicas;
    private readonly LostLeases _lost;
    private readonly HoldTimes _holds;

    public LockEvents(IReplicas replicas, IEnumerable<ILockObserver> observers, LostLeases lost, LockMetrics metrics)
    {
        ILockObserver[] all = [.. observers];
        _leases = new HeldLeases(new KnownLeases(metrics), lost, one =>
        {
            foreach (var observer in all)
                observer.Observe(one);
        });
        _replicas = replicas;
        _lost = lost;
        _holds = new HoldTimes(metrics);
        replicas.OnReceived = Apply;
    }

    /// <summary>Reports an event of this instance to the local observers and to the other instances.</summary>
    public void Report(LockEvent one)
    {
        if (one is { Type: LockEventType.Granted, LeaseId: { } id })
            _holds.GrantedHere(id, one.At);
        Apply(one);
        _replicas.Tell(one);
    }

    /// <summary>Reports the release of a lease, unless an instance has already reported it.</summary>
    public void ReportReleased(IDetachedLease lease, DateTimeOffset at)
    {
        if (!_lost.IsReleased(lease.LeaseId))
            Report(new LockEvent(LockEventType.Released, lease.Name.Value, at, LeaseId: lease.LeaseId, Owner: lease.Owner, Token: lease.FencingToken));
    }

    /// <summary>Reports that a client used a lease that is no longer valid. It counts as lost unless it was released.</summary>
    public void ReportMissed(IDetachedLease lease) => _lost.Missed(lease, _leases.Find(lease.LeaseId));

    /// <inheritdoc cref="HeldLeases.Look"/>
    public void Look(IReadOnlyList<LockInfo> locks, DateTimeOffset began, DateTimeOffset now) => _leases.Look(locks, began, now);

    /// <inheritdoc cref="HeldLeases.GiveUpLooking"/>
    public void GiveUpLooking(IReadOnlyList<LockInfo> first) => _leases.GiveUpLooking(first);

    // The metrics need every message, even one that the observers don't receive because the end of the lease was already reported.
    private void Apply(LockEvent one)
    {
        if (one is { Type: LockEventType.Released, LeaseId: { } id })
        {
            _lost.Released(id);
            _holds.Released(id, one.At);
        }
        else if (one.Type == LockEventType.Forced)
        {
            _lost.Forced(one.Name);
        }

        _leases.Apply(one);
    }
}
