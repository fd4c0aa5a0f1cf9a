using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// Checks whether pub/sub messages reach this process, by having a script publish a probe message (<c>echo</c>). Neither the client
/// nor the server can determine this: a connection can be dead without an error, a script might not be allowed to publish, and a
/// Cluster node counts only its own subscribers.
/// </summary>
/// <param name="wheel">The timing wheel.</param>
/// <param name="onSilent">Called when messages were known to arrive but might now have been lost.</param>
internal sealed class Echo(TimingWheel wheel, Action onSilent) : IScheduled
{
    private readonly Lock _gate = new();
    private TimeSpan _nextAt;
    private bool _isAwaited;
    private volatile bool _isHeard;
    private WheelLinks _links;

    /// <summary>Gets whether the last probe arrived and no connection has changed since then.</summary>
    public bool IsHeard => _isHeard;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Returns whether the call that is about to be sent must publish a probe, and if so, records that one was sent.</summary>
    public bool TryBegin(TimeSpan now)
    {
        lock (_gate)
        {
            if (now < _nextAt)
                return false;
            _nextAt = now + (_isHeard ? WaitTimes.Claim : WaitTimes.AskEvery);
            if (_isHeard && !_isAwaited)
                _isAwaited = wheel.Schedule(this, _nextAt);
            return true;
        }
    }

    public void OnHeard()
    {
        lock (_gate)
        {
            _isHeard = true;
            _isAwaited = false;
            wheel.Cancel(this);
        }
    }

    public void OnDue() => Forget();

    /// <summary>Records that messages might have been lost. Delivery is then unconfirmed until another probe arrives.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            if (!_isHeard)
                return;
            _isHeard = false;
            _isAwaited = false;
            _nextAt = TimeSpan.Zero;
            wheel.Cancel(this);
        }

        onSilent();
    }
}
