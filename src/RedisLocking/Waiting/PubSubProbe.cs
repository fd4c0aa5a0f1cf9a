using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// Checks whether pub/sub messages reach this process, by having a script publish a probe message (<c>echo</c>). Neither the client
/// nor the server can determine this: a connection can be dead without an error, a script might not be allowed to publish, and a
/// Cluster node counts only its own subscribers.
/// </summary>
/// <param name="wheel">The timing wheel.</param>
/// <param name="onDeliveryLost">Called when messages were known to arrive but might now have been lost.</param>
internal sealed class PubSubProbe(TimingWheel wheel, Action onDeliveryLost) : IScheduled
{
    private readonly Lock _gate = new();
    private TimeSpan _nextProbeAt;
    private bool _isTimeoutScheduled;
    private volatile bool _isDeliveryConfirmed;
    private WheelLinks _links;

    /// <summary>Gets whether the last probe arrived and no connection has changed since then.</summary>
    public bool IsDeliveryConfirmed => _isDeliveryConfirmed;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Returns whether the call that is about to be sent must publish a probe, and if so, records that one was sent.</summary>
    public bool TryBegin(TimeSpan now)
    {
        lock (_gate)
        {
            if (now < _nextProbeAt)
                return false;

            var probeInterval = _isDeliveryConfirmed ? WaitTimes.HandoffWindow : WaitTimes.PollInterval;
            _nextProbeAt = now + probeInterval;

            // If no probe arrives before the next one is due, the timeout calls OnDue, and delivery becomes unconfirmed.
            if (_isDeliveryConfirmed && !_isTimeoutScheduled)
                _isTimeoutScheduled = wheel.Schedule(this, _nextProbeAt);
            return true;
        }
    }

    /// <summary>Records that a probe message has arrived, which confirms delivery.</summary>
    public void OnReceived()
    {
        lock (_gate)
        {
            _isDeliveryConfirmed = true;
            _isTimeoutScheduled = false;
            wheel.Cancel(this);
        }
    }

    public void OnDue() => Reset();

    /// <summary>Records that messages might have been lost. Delivery is then unconfirmed until another probe arrives.</summary>
    public void Reset()
    {
        lock (_gate)
        {
            if (!_isDeliveryConfirmed)
                return;
            _isDeliveryConfirmed = false;
            _isTimeoutScheduled = false;
            _nextProbeAt = TimeSpan.Zero;
            wheel.Cancel(this);
        }

        onDeliveryLost();
    }
}
