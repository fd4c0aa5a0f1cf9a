using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// Finds out whether messages reach this process, by having scripts publish one. Neither the client nor the server can tell: a
/// connection may be silent without an error, a script may not be allowed to publish, and a node counts only its own subscribers.
/// </summary>
/// <param name="wheel">The timer.</param>
/// <param name="onSilent">Called when messages did arrive, and now may have been lost.</param>
internal sealed class Echo(TimingWheel wheel, Action onSilent) : IScheduled
{
    private readonly Lock _gate = new();
    private TimeSpan _nextAt;
    private bool _isAwaited;
    private volatile bool _isHeard;
    private WheelLinks _links;

    /// <summary>Whether the last echo has arrived, and no connection has changed since.</summary>
    public bool IsHeard => _isHeard;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Whether the call that is sent now must publish an echo.</summary>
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
            (_isHeard, _isAwaited) = (true, false);
            wheel.Cancel(this);
        }
    }

    public void OnDue() => Forget();

    /// <summary>Messages may have been lost. Only another echo shows that they arrive again.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            if (!_isHeard)
                return;
            (_isHeard, _isAwaited, _nextAt) = (false, false, TimeSpan.Zero);
            wheel.Cancel(this);
        }

        onSilent();
    }
}
