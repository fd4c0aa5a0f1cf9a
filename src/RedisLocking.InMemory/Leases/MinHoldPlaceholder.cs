using RedisLocking.Core.Locks;

namespace RedisLocking.Leases;

/// <summary>Holds a lock in place of a released lease for the rest of its <see cref="LeaseOptions.MinHold"/>.</summary>
internal sealed class MinHoldPlaceholder : IHolder
{
    private readonly TimeProvider _time;
    private readonly long _releasedAt;
    private readonly TimeSpan _remaining;
    private readonly HolderAlarm _alarm;

    public MinHoldPlaceholder(IHolder released, TimeSpan remaining, TimeProvider time, GrantMoment now)
    {
        _time = time;
        _releasedAt = now.Timestamp;
        _remaining = remaining;
        _alarm = new HolderAlarm(time);
        Name = released.Name;
        LeaseId = LeaseIdText.ToReleasedId(released.LeaseId);
        Mode = released.Mode;
        Node = new LinkedListNode<IHolder>(this);
    }

    public LockName Name { get; }

    public string LeaseId { get; }

    public LockMode Mode { get; }

    public LinkedListNode<IHolder> Node { get; }

    public TimeSpan ExpiresIn => TimeSpan.FromTicks(Math.Max(0, (_remaining - _time.GetElapsedTime(_releasedAt)).Ticks));

    /// <summary>Invokes the callback when the remaining time has elapsed. Must be called only once, outside the gate.</summary>
    public void StartAlarm(Action callback) => _alarm.Start(_releasedAt, _remaining, callback);

    public void StopAlarm() => _alarm.Stop();

    public void Revoke(string reason) => StopAlarm();
}
