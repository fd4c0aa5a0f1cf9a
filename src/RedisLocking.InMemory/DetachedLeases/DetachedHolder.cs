using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// Represents a detached lease in the list of a lock's holders. Unlike an ordinary in-memory lease, a detached lease expires if it isn't renewed within its
/// TTL. Members with the suffix <c>_NeedsGate</c> require the caller to hold the gate, which is the lock that guards the lock table.
/// </summary>
internal sealed class DetachedHolder : IHolder, ILifetimeOwner
{
    private readonly TimeProvider _time;
    private readonly long _grantedAt;
    private readonly HolderAlarm _alarm;
    private long _renewedAt;
    private Action? _endCallbacks;

    public DetachedHolder(DetachedGrant grant, LockMode mode, TimeProvider time, GrantMoment now)
    {
        _time = time;
        _grantedAt = now.Timestamp;
        _renewedAt = now.Timestamp;
        _alarm = new HolderAlarm(time);
        Grant = grant;
        LeaseId = grant.LeaseId;
        Mode = mode;
        Node = new LinkedListNode<IHolder>(this);
    }

    public bool HasEnded => _alarm.IsStopped;

    public void RegisterEndCallback(Action action) => LifetimeCallbacks.Add(ref _endCallbacks, action);

    public DetachedGrant Grant { get; }

    public LockName Name => Grant.Name;

    public string LeaseId { get; }

    public LockMode Mode { get; }

    public LinkedListNode<IHolder> Node { get; }

    /// <summary>Gets a value indicating whether the detached lease has been removed from the holders of its lock.</summary>
    public bool IsRemoved_NeedsGate => Node.List is null;

    /// <summary>
    /// Gets the in-process leases through which callers currently hold the detached lease. The detached lease doesn't expire while this list
    /// has any items. The lock table's gate guards the list.
    /// </summary>
    public List<InMemoryAttachedLease> Attached { get; } = [];

    public TimeSpan ExpiresIn
    {
        get
        {
            if (Attached.Count > 0)
                return Grant.Ttl;

            var remaining = Grant.Ttl - _time.GetElapsedTime(Volatile.Read(ref _renewedAt));
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }

    /// <summary>Returns the remaining minimum hold time, or null if none remains.</summary>
    public TimeSpan? GetRemainingMinHold(GrantMoment now) => Grant.Terms.GetRemainingMinHold(_time.GetElapsedTime(_grantedAt, now.Timestamp));

    public void Renew_NeedsGate(GrantMoment now) => Volatile.Write(ref _renewedAt, Math.Max(_renewedAt, now.Timestamp));

    /// <summary>Determines whether the TTL has expired. Always returns false while a lease is attached.</summary>
    public bool IsExpired_NeedsGate(GrantMoment now) => Attached.Count == 0 && _time.GetElapsedTime(_renewedAt, now.Timestamp) >= Grant.Ttl;

    /// <summary>Invokes the callback when the current TTL expires. Later renewals don't reschedule the alarm.</summary>
    public void StartAlarm(Action callback) => _alarm.Start(Volatile.Read(ref _renewedAt), Grant.Ttl, callback);

    /// <summary>Stops the alarm and runs the registered actions when the lease is removed or its provider is disposed.</summary>
    public void StopAlarmAndRunEndCallbacks()
    {
        _alarm.Stop();
        _endCallbacks?.Invoke();
    }

    public void Revoke(string reason)
    {
        StopAlarmAndRunEndCallbacks();
        foreach (var lease in Attached) // No lease can attach after the detached lease is removed.
            lease.Revoke(reason);
    }
}
