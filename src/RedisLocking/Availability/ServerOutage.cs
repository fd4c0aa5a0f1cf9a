namespace RedisLocking.Availability;

/// <summary>
/// Represents the outage of one server, from the first failed call until its backlog has been sent. This state machine reads no clock and sends
/// nothing: it only selects the calls that can be sent. The gate of <see cref="ServerAvailability"/> guards it.
/// </summary>
/// <remarks>A <em>probe</em> is a waiting call that is sent to find out whether the server has recovered.</remarks>
internal sealed class ServerOutage
{
    /// <summary>
    /// The maximum number of calls from the backlog that are in flight. A reply admits the next call only after the thread pool has processed it, so
    /// the pace adapts to the load of the process.
    /// </summary>
    public const int MaxAdmitted = 64;

    /// <summary>The time between a failed probe and the next one.</summary>
    public static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The time after which another probe is sent if the previous one has no result.</summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The time after which an outage without calls is forgotten, because its state might be outdated. It exceeds the pauses between the retries of
    /// waiters and renewals.
    /// </summary>
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(2);

    // Limits the cost of a periodic check. A call whose caller has left can therefore remain in a long backlog for a while, but it's never sent.
    private const int MaxExaminedPerCheck = 64;

    // A call with less time left is admitted regardless of the pace, so that the backlog doesn't make it miss its deadline.
    private static readonly TimeSpan UrgentTime = TimeSpan.FromMilliseconds(500);

    private readonly Backlog _backlog = new();
    private readonly HashSet<GatedCall> _probes = [];
    private GatedCall? _latestProbe;
    private TimeSpan _nextProbeAt;
    private TimeSpan _lastActiveAt;
    private int _admittedCount;
    private int _admittedStartedWorkCount;
    private string _reason = "";
    private bool _hasNewFailureState;

    public AvailabilityState State { get; private set; }

    private bool IsFailing => State is not (AvailabilityState.Available or AvailabilityState.Recovering);

    /// <summary>Returns true if the call can be sent now. Otherwise, it must be passed to <see cref="Hold"/>.</summary>
    public bool TryAdmit(GatedCall call, TimeSpan now)
    {
        if (CanSkipBacklog(call))
            return true;

        var isOnlyCall = _backlog.IsEmpty && _latestProbe is null;
        var canProbe = IsFailing && isOnlyCall && call.FailureCount == 0;
        if (canProbe)
            StartProbe(call, now);
        return canProbe;
    }

    public void Hold(HeldCall held) => _backlog.Add(held);

    /// <summary>Removes a call from the backlog because its deadline has passed.</summary>
    public void Expire(HeldCall held, TimeSpan now) => Remove(held, GetBacklogEffect(held, now));

    public void OnFailure(AvailabilityState state, string reason, TimeSpan now)
    {
        if (!IsFailing)
            _nextProbeAt = now + ProbeInterval;
        _hasNewFailureState |= State != state;
        State = state;
        _reason = reason;
        _lastActiveAt = now;
    }

    /// <summary>Handles a reply. After errors, only a probe proves a recovery, because any other call might be one that the server always accepted.</summary>
    public void OnReply(GatedCall? call)
    {
        var isProbe = call is not null && _probes.Contains(call);
        if (isProbe || State == AvailabilityState.Unresponsive)
            State = AvailabilityState.Recovering;
    }

    /// <summary>Handles the completion of an attempt that this outage has admitted, regardless of its result.</summary>
    public void OnCompleted(GatedCall call, TimeSpan now)
    {
        call.AdmittedBy = null;
        var wasProbe = _probes.Remove(call);
        if (!wasProbe)
        {
            CountAdmitted(call, -1);
        }
        else if (call == _latestProbe)
        {
            _latestProbe = null;
            ProbeBy(now + ProbeInterval);
        }
    }

    /// <summary>Ensures that the next probe is due at the specified time or earlier.</summary>
    public void ProbeBy(TimeSpan time)
    {
        if (time < _nextProbeAt)
            _nextProbeAt = time;
    }

    /// <summary>Admits the calls that can be sent after an event. Unless a probe is due, the cost doesn't depend on the length of the backlog.</summary>
    public void Advance(TimeSpan now)
    {
        if (State == AvailabilityState.Recovering)
        {
            AdmitFromBacklog(now);
            if (_backlog.IsEmpty && _admittedCount == 0)
                State = AvailabilityState.Available;
        }
        else if (now >= _nextProbeAt && _backlog.FindProbe(now) is { } probe)
        {
            StartProbe(probe.Call, now);
            probe.Resume(isAdmitted: true);
        }
    }

    /// <summary>Drops calls whose callers have left, and admits those that must not wait any longer.</summary>
    public void CheckBacklog(TimeSpan now)
    {
        foreach (var held in _backlog.FindUnneeded(MaxExaminedPerCheck, now))
            Remove(held, BacklogEffect.Dropped);

        // While the server keeps failing in the same way, the decision of TryAdmit remains valid for every waiting call.
        if (_hasNewFailureState || State == AvailabilityState.Recovering)
            AdmitCallsThatMustStopWaiting(now);
        _hasNewFailureState = false;

        var isIdle = _backlog.IsEmpty && _probes.Count == 0 && _admittedCount == 0;
        if (!isIdle)
            _lastActiveAt = now;
        else if (now - _lastActiveAt >= MaxIdleTime)
            State = AvailabilityState.Available;
    }

    private bool CanSkipBacklog(GatedCall call) => (State, call.Priority) switch
    {
        (_, CallPriority.WaiterRetry) => false,
        (AvailabilityState.Rejecting, _) => !call.WasRejected,
        (AvailabilityState.Unresponsive, CallPriority.StartedWork) => call.FailureCount == 0,
        (AvailabilityState.Recovering, _) => !MustFollowStartedWork(call) && !_backlog.HasCallAbove(call.Priority),
        _ => false,
    };

    private bool MustFollowStartedWork(GatedCall call) => call.Priority != CallPriority.StartedWork && _admittedStartedWorkCount > 0;

    private BacklogEffect GetBacklogEffect(HeldCall held, TimeSpan now) =>
        State == AvailabilityState.Recovering && held.HasUsedHalfOfItsTime(now) ? BacklogEffect.UsedUpTime : BacklogEffect.None;

    private bool MustStopWaiting(GatedCall call, TimeSpan now)
    {
        // The state might have changed since the call started to wait.
        if (State != AvailabilityState.Recovering)
            return CanSkipBacklog(call);
        return call.Priority is CallPriority.StartedWork or CallPriority.Normal && call.Deadline - now <= UrgentTime;
    }

    private void AdmitCallsThatMustStopWaiting(TimeSpan now)
    {
        foreach (var held in _backlog.GetSendable(now))
        {
            // The retries of waiters are last, and always wait for their turn.
            if (held.Call.Priority == CallPriority.WaiterRetry)
                return;
            if (MustStopWaiting(held.Call, now))
                AdmitOrDrop(held, now);
        }
    }

    private void AdmitFromBacklog(TimeSpan now)
    {
        foreach (var held in _backlog.GetSendable(now))
        {
            if (_admittedCount >= MaxAdmitted || MustFollowStartedWork(held.Call))
                return;

            AdmitOrDrop(held, now);
        }
    }

    private void AdmitOrDrop(HeldCall held, TimeSpan now)
    {
        if (!held.IsNeeded)
        {
            Remove(held, BacklogEffect.Dropped);
            return;
        }

        held.Call.BacklogEffect = GetBacklogEffect(held, now);
        held.Call.AdmittedBy = this;
        CountAdmitted(held.Call, 1);
        held.Resume(isAdmitted: true);
    }

    private void Remove(HeldCall held, BacklogEffect effect)
    {
        held.Call.BacklogEffect = effect;
        held.Call.OutageReason = _reason;
        held.Call.OutageState = State;
        held.Resume(isAdmitted: false);
    }

    private void CountAdmitted(GatedCall call, int change)
    {
        _admittedCount += change;
        if (call.Priority == CallPriority.StartedWork)
            _admittedStartedWorkCount += change;
    }

    private void StartProbe(GatedCall call, TimeSpan now)
    {
        call.AdmittedBy = this;
        _probes.Add(call);
        _latestProbe = call;
        _nextProbeAt = now + ProbeTimeout;
    }
}
