using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>A detached lease among the holders of its lock. Unlike an ordinary lease in this process, it expires.</summary>
internal sealed class DetachedHold : IHolder, IEnding
{
    private readonly TimeProvider _time;
    private readonly long _grantedAt;
    private readonly HoldAlarm _alarm;
    private long _renewedAt;
    private Action? _whenEnded;

    public DetachedHold(DetachedGrant grant, LockMode mode, TimeProvider time, GrantMoment now)
    {
        _time = time;
        _grantedAt = _renewedAt = now.Timestamp;
        _alarm = new HoldAlarm(time);
        Grant = grant;
        LeaseId = grant.LeaseId;
        Mode = mode;
        Place = new LinkedListNode<IHolder>(this);
    }

    public bool HasEnded => _alarm.IsStopped;

    public void WhenEnded(Action act) => EndActions.Add(ref _whenEnded, act);

    public DetachedGrant Grant { get; }

    public LockName Name => Grant.Name;

    public string LeaseId { get; }

    public LockMode Mode { get; }

    public LinkedListNode<IHolder> Place { get; }

    /// <summary>The leases through which this process holds the detached lease. It does not expire while there are any. Guarded by the table's gate.</summary>
    public List<AttachedLease> Attached { get; } = [];

    public TimeSpan ExpiresIn => Attached.Count > 0 ? Grant.Ttl : TimeSpan.FromTicks(Math.Max(0, (Grant.Ttl - _time.GetElapsedTime(Volatile.Read(ref _renewedAt))).Ticks));

    /// <summary>The rest of its MinHold. Null if there is none.</summary>
    public TimeSpan? MinHoldLeftAt(GrantMoment now) => Grant.Terms.MinHoldLeftAfter(_time.GetElapsedTime(_grantedAt, now.Timestamp));

    public void Renew_NeedsGate(GrantMoment now) => Volatile.Write(ref _renewedAt, Math.Max(_renewedAt, now.Timestamp));

    /// <summary>Whether the TTL has ended.</summary>
    public bool IsOver_NeedsGate(GrantMoment now) => Attached.Count == 0 && _time.GetElapsedTime(_renewedAt, now.Timestamp) >= Grant.Ttl;

    /// <summary>Calls back when the current TTL ends. Later renewals do not move the alarm.</summary>
    public void StartAlarm(Action callback) => _alarm.Start(Volatile.Read(ref _renewedAt), Grant.Ttl, callback);

    /// <summary>Called when the lease or its provider has ended.</summary>
    public void StopAlarm()
    {
        _alarm.Stop();
        _whenEnded?.Invoke();
    }

    public void Revoke(string why)
    {
        StopAlarm();
        foreach (var lease in Attached) // No lease is added after the end.
            lease.Revoke(why);
    }
}
