using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Collects the events of this replica, the others and the polls, and passes them to all observers and to the metrics of leases.</summary>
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
        (_replicas, _lost, _holds) = (replicas, lost, new HoldTimes(metrics));
        replicas.OnReceived = Apply;
    }

    /// <summary>Reports an event of this replica to the observers here and to the other replicas.</summary>
    public void Report(LockEvent one)
    {
        if (one is { Type: LockEventType.Granted, LeaseId: { } id })
            _holds.GrantedHere(id, one.At);
        Apply(one);
        _replicas.Tell(one);
    }

    /// <summary>Reports the release of a lease, unless a replica has reported it before.</summary>
    public void ReportReleased(IDetachedLease lease, DateTimeOffset at)
    {
        if (!_lost.IsReleased(lease.LeaseId))
            Report(new LockEvent(LockEventType.Released, lease.Name.Value, at, LeaseId: lease.LeaseId, Owner: lease.Owner, Token: lease.FencingToken));
    }

    /// <summary>Reports that a client has found its lease gone. This is a loss, unless the lease was released.</summary>
    public void ReportMissed(IDetachedLease lease) => _lost.Missed(lease, _leases.Find(lease.LeaseId));

    /// <inheritdoc cref="HeldLeases.Look"/>
    public void Look(IReadOnlyList<LockInfo> locks, DateTimeOffset began, DateTimeOffset now) => _leases.Look(locks, began, now);

    /// <inheritdoc cref="HeldLeases.GiveUpLooking"/>
    public void GiveUpLooking(IReadOnlyList<LockInfo> first) => _leases.GiveUpLooking(first);

    // The metrics need each message, also one that the observers do not get because the lease has already ended for them.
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
