using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

// Manages detached leases. A detached lease isn't tied to the caller that acquired it, and holds its lock until it's released or its TTL expires. Callers can
// attach to it by its lease ID. It's renewed automatically while at least one lease is attached. After a release, a placeholder holds the lock for the rest
// of any minimum hold time. An upgrader is a reader that is waiting to upgrade to the write lock. Methods with the suffix _NeedsGate require the caller to
// hold _gate. PendingGrants collects the waiters that acquire a lock under _gate, so that they can be notified after it's exited.
internal sealed partial class InMemoryLockTable
{
    private const string ReleasedByOtherReason = "another caller released the detached lease";

    /// <summary>The detached leases, by lease ID.</summary>
    private readonly Dictionary<string, DetachedHolder> _detached = new(StringComparer.Ordinal);

    /// <summary>
    /// Detaches a lease. An ordinary lease is replaced with a new detached lease. For an attached lease, the existing detached lease continues.
    /// </summary>
    public Detachment Detach(InMemoryLease lease, TimeSpan? ttl)
    {
        if (lease.Terms.Session is not null)
            throw SessionErrors.CreateNotDetachableException(lease.Name);

        var grant = lease is InMemoryAttachedLease attached
            ? DetachAttachedLease(attached, ttl)
            : ReplaceWithDetached(lease, ttl ?? lease.Terms.Ttl);
        if (grant is null)
            throw CreateLostException(lease);
        return new Detachment(grant, new InMemoryDetachedLease(grant, this));
    }

    /// <summary>Returns the remaining TTL of a detached lease, or null if it no longer exists.</summary>
    public TimeSpan? GetRemainingTtl(string leaseId)
    {
        var now = _leases.ReadClock();
        DetachedHolder? holder;
        lock (_gate)
            holder = FindDetached_NeedsGate(leaseId, now);
        return holder?.ExpiresIn;
    }

    /// <summary>Returns a detached lease, or null if it no longer exists.</summary>
    public DetachedHolder? FindDetachedHolder(string leaseId)
    {
        var now = _leases.ReadClock();
        lock (_gate)
            return FindDetached_NeedsGate(leaseId, now);
    }

    /// <summary>Renews a detached lease. Returns false if it no longer exists.</summary>
    public bool Renew(string leaseId)
    {
        var now = _leases.ReadClock();
        lock (_gate)
        {
            var holder = FindDetached_NeedsGate(leaseId, now);
            holder?.Renew_NeedsGate(now);
            return holder is not null;
        }
    }

    /// <summary>Attaches to a detached lease. Returns null if it no longer exists.</summary>
    public InMemoryLease? Attach(string leaseId)
    {
        var now = _leases.ReadClock();
        lock (_gate)
        {
            if (FindDetached_NeedsGate(leaseId, now) is not { } holder)
                return null;

            var lease = new InMemoryAttachedLease(holder, now, Time, this);
            holder.Attached.Add(lease);
            return lease;
        }
    }

    /// <summary>Releases a detached lease. Returns false if it no longer exists.</summary>
    public bool Release(string leaseId)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        DetachedHolder? holder;
        MinHoldPlaceholder? placeholder;
        lock (_gate)
        {
            holder = FindDetached_NeedsGate(leaseId, now);
            if (holder is null)
                return false;

            placeholder = AddMinHoldPlaceholder_NeedsGate(holder, holder.GetRemainingMinHold(now), now);
            RemoveDetached_NeedsGate(holder, now, ref grants);
        }

        if (placeholder is not null)
            ScheduleRemoval(placeholder);
        holder.Revoke(ReleasedByOtherReason);
        grants.Notify();
        return true;
    }

    // Called when an attached lease is released or lost. This releases the underlying detached lease, which revokes all other leases that are attached to it.
    private bool ReleaseAttachedLease(InMemoryAttachedLease lease, bool keepsMinHold)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        var holder = lease.Holder;
        MinHoldPlaceholder? placeholder;
        lock (_gate)
        {
            if (holder.IsRemoved_NeedsGate)
                return false;
            if (!holder.Attached.Remove(lease))
                return false;

            var remainingMinHold = keepsMinHold ? holder.GetRemainingMinHold(now) : null;
            placeholder = AddMinHoldPlaceholder_NeedsGate(holder, remainingMinHold, now);
            RemoveDetached_NeedsGate(holder, now, ref grants);
        }

        if (placeholder is not null)
            ScheduleRemoval(placeholder);
        holder.Revoke(ReleasedByOtherReason);
        grants.Notify();
        return true;
    }

    // Replaces a lease with a detached lease. Returns null if the lease is no longer held, in which case its node is in no list.
    private DetachedGrant? ReplaceWithDetached(InMemoryLease lease, TimeSpan ttl)
    {
        var secret = DetachedGrant.CreateSecret();
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        DetachedHolder holder;
        LockWaiter? upgrader;
        lock (_gate)
        {
            if (_isClosed || lease.Node.List is not { } holders)
                return null;

            var held = _held[lease.Name];
            var token = _leases.NextToken(now);
            var leaseIdSuffix = held.GetLeaseIdSuffix(lease.Mode);
            var grant = new DetachedGrant(lease.Name, leaseIdSuffix, lease.Terms.Owner, ttl, token, secret, lease.GetRemainingMinHold(now));
            holder = new DetachedHolder(grant, lease.Mode, Time, now);
            holders.AddBefore(lease.Node, holder.Node);
            holders.Remove(lease.Node);
            _detached.Add(holder.LeaseId, holder);
            DetachLeader_NeedsGate(held, holder);
            upgrader = held.RemoveUpgrader_NeedsGate(lease);
            GrantToWaiters_NeedsGate(held, now, ref grants);
        }

        upgrader?.Fail(CreateLostException(lease));
        grants.Notify();
        holder.StartAlarm(() => RemoveIfExpired(holder));
        return holder.Grant;
    }

    // Removes the attachment and renews the existing detached lease. Returns null if that lease no longer exists.
    private DetachedGrant? DetachAttachedLease(InMemoryAttachedLease lease, TimeSpan? ttl)
    {
        var holder = lease.Holder;
        DetachedTtl.ThrowIfDifferent(ttl, holder.Grant.Ttl);
        var now = _leases.ReadClock();
        lock (_gate)
        {
            if (_isClosed || holder.IsRemoved_NeedsGate)
                return null;
            if (!holder.Attached.Remove(lease))
                return null;

            holder.Renew_NeedsGate(now);
            return holder.Grant;
        }
    }

    // Called when the holder's expiration alarm fires. Renewals don't reschedule the alarm, so if the lease has been renewed, this method restarts the alarm.
    private void RemoveIfExpired(DetachedHolder holder)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        bool isExpired;
        lock (_gate)
        {
            if (_isClosed || holder.IsRemoved_NeedsGate)
                return;

            if (holder.Attached.Count > 0)
                holder.Renew_NeedsGate(now);
            isExpired = holder.IsExpired_NeedsGate(now);
            if (isExpired)
                RemoveDetached_NeedsGate(holder, now, ref grants);
        }

        if (isExpired)
            holder.StopAlarmAndRunEndCallbacks();
        else
            holder.StartAlarm(() => RemoveIfExpired(holder));
        grants.Notify();
    }

    // The alarm can be late, so check the clock to determine whether the lease has expired.
    private DetachedHolder? FindDetached_NeedsGate(string leaseId, GrantMoment now)
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
        return _detached.TryGetValue(leaseId, out var holder) && !holder.IsExpired_NeedsGate(now) ? holder : null;
    }

    private void RemoveDetached_NeedsGate(DetachedHolder holder, GrantMoment now, ref PendingGrants grants)
    {
        _detached.Remove(holder.LeaseId);

        // A detached lease can't be upgraded, so there is no upgrader to notify.
        _ = RemoveHolder_NeedsGate(holder, now, ref grants);
    }
}
