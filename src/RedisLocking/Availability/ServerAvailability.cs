using RedisLocking.Core.Threads;
using RedisLocking.Timing;

namespace RedisLocking.Availability;

/// <summary>
/// Tracks the <see cref="AvailabilityState"/> of the servers of one connection, and decides when calls are sent and retried. While a server is
/// unavailable, one call at a time probes it. The others wait without sending or throwing, so the cost of an outage hardly depends on the traffic.
/// </summary>
/// <remarks>
/// A call awaits <see cref="WaitAsync"/> before each attempt, and reports the result with <see cref="OnReply"/>, <see cref="OnFailure"/> or
/// <see cref="OnInconclusive"/>. This class only delays calls, which a network can do too, so the safety of a lock never depends on it.
/// </remarks>
internal sealed class ServerAvailability
{
    // How often the backlogs are examined during an outage. A probe can be late by this time.
    private static readonly TimeSpan CheckInterval = ServerOutage.ProbeInterval / 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<ServerId, ServerOutage> _outages = [];
    private readonly MonotonicClock _clock;
    private readonly TimerCallback _onDeadline;
    private volatile ITimer? _checkTimer;

    public ServerAvailability(MonotonicClock clock)
    {
        _clock = clock;
        _onDeadline = held => OnDeadline((HeldCall)held!);
    }

    /// <summary>Gets a value indicating whether any server is unavailable or recovering. If not, a call needs to report only a failure.</summary>
    public bool HasOutage => _checkTimer is not null;

    /// <summary>Waits until the call can be sent to the server. Returns false if its deadline has passed or its caller has left.</summary>
    public ValueTask<bool> WaitAsync(ServerId server, GatedCall call)
    {
        lock (_gate)
        {
            if (!_outages.TryGetValue(server, out var outage))
                return new(true);

            var now = _clock.Now;
            var isAdmitted = outage.TryAdmit(call, now);
            if (isAdmitted)
                return new(true);

            var held = new HeldCall(call, outage, now);
            outage.Hold(held);
            if (call.Deadline > now)
                held.DeadlineTimer = _clock.Provider.CreateTimer(_onDeadline, held, call.Deadline - now, Timeout.InfiniteTimeSpan);
            else
                outage.Expire(held, now);
            Advance_NeedsGate(now);
            return new(held.Task);
        }
    }

    /// <summary>Reports that the server has run a call, or has rejected it permanently.</summary>
    /// <param name="server">The server.</param>
    /// <param name="call">The call, or null if it was sent without <see cref="WaitAsync"/>.</param>
    public void OnReply(ServerId server, GatedCall? call)
    {
        lock (_gate)
        {
            _outages.GetValueOrDefault(server)?.OnReply(call);
            Complete_NeedsGate(call);
        }
    }

    /// <summary>Reports that a call has found the server unavailable.</summary>
    /// <param name="server">The server.</param>
    /// <param name="call">The call, or null if it was sent without <see cref="WaitAsync"/>.</param>
    /// <param name="state">The state that the failure indicates.</param>
    /// <param name="reason">The cause, which the calls that wait in vain also report.</param>
    public void OnFailure(ServerId server, GatedCall? call, AvailabilityState state, string reason)
    {
        var lackedTimeForReply = state == AvailabilityState.Unresponsive && call?.BacklogEffect == BacklogEffect.UsedUpTime;
        if (lackedTimeForReply)
        {
            OnInconclusive(call!);
            return;
        }

        lock (_gate)
        {
            if (call is not null)
            {
                call.Server = server;
                call.FailureCount++;
                call.WasRejected |= state == AvailabilityState.Rejecting;
            }

            var outage = _outages.GetValueOrDefault(server) ?? AddOutage_NeedsGate(server);
            outage.OnFailure(state, reason, _clock.Now);
            Complete_NeedsGate(call);
        }
    }

    /// <summary>Reports an attempt that revealed nothing about the server, for example because its connection was reset.</summary>
    public void OnInconclusive(GatedCall call)
    {
        lock (_gate)
            Complete_NeedsGate(call);
    }

    /// <summary>Probes each unavailable server immediately. Called when a connection has changed.</summary>
    public void ProbeNow()
    {
        lock (_gate)
        {
            var now = _clock.Now;
            foreach (var outage in _outages.Values)
                outage.ProbeBy(now);
            Advance_NeedsGate(now);
        }
    }

    private ServerOutage AddOutage_NeedsGate(ServerId server)
    {
        var outage = new ServerOutage();
        _outages.Add(server, outage);
        if (_checkTimer is null)
        {
            _checkTimer = ThreadTimer.Create(_clock.Provider, static availability => ((ServerAvailability)availability!).CheckBacklogs(), this);
            _checkTimer.Change(CheckInterval, Timeout.InfiniteTimeSpan);
        }

        return outage;
    }

    private void Complete_NeedsGate(GatedCall? call)
    {
        var now = _clock.Now;
        call?.AdmittedBy?.OnCompleted(call, now);
        Advance_NeedsGate(now);
    }

    /// <summary>Admits the calls that can be sent, and removes the outages that are over.</summary>
    private void Advance_NeedsGate(TimeSpan now)
    {
        foreach (var (server, outage) in _outages)
        {
            outage.Advance(now);
            if (outage.State == AvailabilityState.Available)
                _outages.Remove(server);
        }

        if (_outages.Count > 0)
            return;
        _checkTimer?.Dispose();
        _checkTimer = null;
    }

    private void CheckBacklogs()
    {
        lock (_gate)
        {
            var now = _clock.Now;
            foreach (var outage in _outages.Values)
                outage.CheckBacklog(now);
            Advance_NeedsGate(now);
            _checkTimer?.Change(CheckInterval, Timeout.InfiniteTimeSpan);
        }
    }

    private void OnDeadline(HeldCall held)
    {
        lock (_gate)
        {
            if (held.IsWaiting)
                held.Outage.Expire(held, _clock.Now);
        }
    }
}
