using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    private const string ReleasedByOtherReason = "another caller released the detached lease";

    /// <summary>Detached leases by their IDs. Only a handle can produce such an ID.</summary>
    private readonly Dictionary<string, DetachedHold> _detached = new(StringComparer.Ordinal);

    public Detachment Detach(InMemoryLease lease, TimeSpan? ttl)
    {
        if (lease.Terms.Session is not null)
            throw SessionText.NotDetachable(lease.Name);

        var grant = lease is AttachedLease attached ? ReturnToHandle(attached, ttl) : Replace(lease, ttl ?? lease.Terms.Ttl);
        if (grant is null)
            throw CreateLostException(lease);
        return new Detachment(grant, new InMemoryDetachedLease(grant, this));
    }

    /// <summary>Returns the remaining TTL of a detached lease, or null if it no longer exists.</summary>
    public TimeSpan? Check(string leaseId)
    {
        var now = _leases.Now();
        DetachedHold? hold;
        lock (_gate)
            hold = FindDetached(leaseId, now);
        return hold?.ExpiresIn;
    }

    /// <summary>Returns a detached lease, or null if it no longer exists.</summary>
    public DetachedHold? FindHold(string leaseId)
    {
        var now = _leases.Now();
        lock (_gate)
            return FindDetached(leaseId, now);
    }

    /// <summary>Renews a detached lease. Returns false if it no longer exists.</summary>
    public bool Renew(string leaseId)
    {
        var now = _leases.Now();
        lock (_gate)
        {
            var hold = FindDetached(leaseId, now);
            hold?.Renew_NeedsGate(now);
            return hold is not null;
        }
    }

    /// <summary>Attaches to a detached lease. Returns null if it no longer exists.</summary>
    public InMemoryLease? Attach(string leaseId)
    {
        var now = _leases.Now();
        lock (_gate)
        {
            if (FindDetached(leaseId, now) is not { } hold)
                return null;

            var lease = new AttachedLease(hold, now, Time, this);
            hold.Attached.Add(lease);
            return lease;
        }
    }

    /// <summary>Releases a detached lease. Returns false if it no longer exists.</summary>
    public bool Release(string leaseId)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        DetachedHold? hold;
        ReleasedHold? minHoldEntry;
        lock (_gate)
        {
            hold = FindDetached(leaseId, now);
            if (hold is null)
                return false;

            minHoldEntry = AddMinHoldEntry_NeedsGate(hold, hold.MinHoldLeftAt(now), now);
            Remove(hold, now, ref grants);
        }

        if (minHoldEntry is not null)
            ScheduleRemoval(minHoldEntry);
        hold.Revoke(ReleasedByOtherReason);
        grants.Notify();
        return true;
    }

    // Called when an attached lease is released or lost, which releases the detached lease for all attached leases.
    private bool EndHold(AttachedLease lease, bool keepsMinHold)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        var hold = lease.Hold;
        ReleasedHold? minHoldEntry;
        lock (_gate)
        {
            if (hold.Node.List is null)
                return false;
            if (!hold.Attached.Remove(lease))
                return false;

            minHoldEntry = AddMinHoldEntry_NeedsGate(hold, keepsMinHold ? hold.MinHoldLeftAt(now) : null, now);
            Remove(hold, now, ref grants);
        }

        if (minHoldEntry is not null)
            ScheduleRemoval(minHoldEntry);
        hold.Revoke(ReleasedByOtherReason);
        grants.Notify();
        return true;
    }

    // Replaces a lease with a detached lease. Returns null if the lease is no longer held.
    private DetachedGrant? Replace(InMemoryLease lease, TimeSpan ttl)
    {
        var secret = DetachedGrant.NewSecret();
        var now = _leases.Now();
        var grants = default(PendingGrants);
        DetachedHold hold;
        LockWaiter? upgrader;
        lock (_gate)
        {
            if (_isClosed || lease.Node.List is not { } holders)
                return null;

            var held = _held[lease.Name];
            var token = _leases.NextToken(now);
            var grant = new DetachedGrant(lease.Name, held.Suffix(lease.Mode), lease.Terms.Owner, ttl, token, secret, lease.MinHoldLeftAt(now));
            hold = new DetachedHold(grant, lease.Mode, Time, now);
            holders.AddBefore(lease.Node, hold.Node);
            holders.Remove(lease.Node);
            _detached.Add(hold.LeaseId, hold);
            DetachLeader_NeedsGate(held, hold);
            upgrader = held.RemoveUpgrader(lease);
            GrantToWaiters(held, now, ref grants);
        }

        upgrader?.Fail(CreateLostException(lease));
        grants.Notify();
        hold.StartAlarm(() => RemoveIfExpired(hold));
        return hold.Grant;
    }

    // Returns an attached lease to its handle. Returns null if the detached lease no longer exists.
    private DetachedGrant? ReturnToHandle(AttachedLease lease, TimeSpan? ttl)
    {
        var hold = lease.Hold;
        DetachedTtl.ThrowIfDifferent(ttl, hold.Grant.Ttl);
        var now = _leases.Now();
        lock (_gate)
        {
            if (_isClosed || hold.Node.List is null)
                return null;
            if (!hold.Attached.Remove(lease))
                return null;

            hold.Renew_NeedsGate(now);
            return hold.Grant;
        }
    }

    // Renewals don't reschedule the alarm. It fires when the lease would have expired without them, and is then restarted.
    private void RemoveIfExpired(DetachedHold hold)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        bool isExpired;
        lock (_gate)
        {
            if (_isClosed || hold.Node.List is null)
                return;

            if (hold.Attached.Count > 0)
                hold.Renew_NeedsGate(now);
            isExpired = hold.IsExpired_NeedsGate(now);
            if (isExpired)
                Remove(hold, now, ref grants);
        }

        if (isExpired)
            hold.StopAlarm();
        else
            hold.StartAlarm(() => RemoveIfExpired(hold));
        grants.Notify();
    }

    // The alarm can be late, so check the clock to determine whether the lease has expired.
    private DetachedHold? FindDetached(string leaseId, GrantMoment now)
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
        return _detached.TryGetValue(leaseId, out var hold) && !hold.IsExpired_NeedsGate(now) ? hold : null;
    }

    private void Remove(DetachedHold hold, GrantMoment now, ref PendingGrants grants)
    {
        _detached.Remove(hold.LeaseId);
        Remove((IHolder)hold, now, ref grants);
    }
}
