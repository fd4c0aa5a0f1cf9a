using RedisLocking.Diagnostics;
using RedisLocking.Scripting;

namespace RedisLocking.Leases;

// This part renews the entry. The timing wheel calls OnDue, which adds the entry to the next batch of renewals. OnReply then extends the deadline and
// schedules the next renewal, or OnFailure schedules a retry. If no renewal succeeds before the deadline, OnDue marks the entry as lost.
internal sealed partial class LockEntry
{
    private static readonly TimeSpan MinTtl = TimeSpan.FromMilliseconds(1);

    // The TTL that the latest renewal has requested.
    private TimeSpan _renewalTtl;

    public override BatchedTerms Terms => new(LeaseClock.ToMilliseconds(_renewalTtl), TokenCount: 0);

    /// <summary>Gets whether a renewal is in flight or its reply is being processed. Tests use this property to wait for a renewal.</summary>
    public bool IsRenewing => (Volatile.Read(ref _state) & Renewing) != 0;

    /// <summary>Schedules an immediate renewal to check whether Redis still has the entry.</summary>
    public void RenewSoon() => ScheduleNext(Host.Clock.Now);

    public void OnDue()
    {
        var now = Host.Clock.Now;
        if (HasEnded)
            return;
        if (now >= ExpiresAt || now >= SignalLossAt)
        {
            Expire();
            return;
        }

        LogHeldOverTtlOnce(now);

        // Schedule the loss first, in case no renewal succeeds. The reply to a renewal replaces this schedule.
        ScheduleNext(LocalDeadline);
        if (HasReachedMaxHold)
            return;
        SendRenewal(now);
    }

    /// <summary>
    /// Checks with a renewal whether Redis still has the entry, even if the maximum hold time prevents an extension. Only the timing wheel's thread can
    /// call this method.
    /// </summary>
    public void RenewNow()
    {
        var now = Host.Clock.Now;
        if (!IsInvalidAt(now))
            SendRenewal(now);
    }

    public override void OnReply(long reply)
    {
        if (HasEnded)
            return;
        if (reply == 1)
        {
            Host.Metrics.RecordRenewal(Kind, LockResults.Renewed);
            OnRenewed(_owner.Renewals.SentAt(this), _renewalTtl);
        }
        else if (_isBeingReplaced)
        {
            ScheduleNext(Host.Clock.Now + LeaseClock.GetRetryDelay(Ttl));
        }
        else
        {
            Host.Metrics.RecordRenewal(Kind, LockResults.Refused);
            Lose(LossCause.Rejected);
            return;
        }

        EndRenewal();
    }

    public override void OnFailure(StoreFailure failure)
    {
        Host.Metrics.RecordRenewal(Kind, LockResults.Unavailable);
        if (HasEnded)
            return;

        var now = Host.Clock.Now;

        // A session can have 100,000 leases, so only a failed renewal of the session itself is logged.
        if (Session is null && _lease is { } lease)
            Host.OnRenewalFailed(lease, ExpiresAt - now, failure);
        var ttl = Session is { } session ? session.Ttl : Ttl;
        ScheduleNext(now + LeaseClock.GetRetryDelay(ttl));
        EndRenewal();
    }

    /// <summary>Extends the deadline after a call that was sent at <paramref name="sent"/> has reset the TTL in Redis.</summary>
    public void OnExtended(TimeSpan sent) => ExtendDeadline(LeaseClock.GetDeadline(sent, GetEffectiveTtl(sent, Ttl)));

    private void SendRenewal(TimeSpan now)
    {
        if (!TryBeginRenewal())
            return;

        _renewalTtl = GetRenewalTtl(now);
        _owner.Renewals.Send(this);
    }

    private void OnRenewed(TimeSpan sent, TimeSpan ttl)
    {
        var effectiveTtl = GetEffectiveTtl(sent, ttl);
        ExtendDeadline(LeaseClock.GetDeadline(sent, effectiveTtl));
        ScheduleNext(LeaseClock.GetRenewalTime(sent, effectiveTtl));
    }

    /// <summary>
    /// Returns how long the entry is known to be valid after a call has set <paramref name="ttl"/>. A new entry in a session is
    /// limited to the session's TTL.
    /// </summary>
    private TimeSpan GetEffectiveTtl(TimeSpan sent, TimeSpan ttl)
    {
        if (sent >= _usesSessionTtlUntil)
            return ttl;

        var sessionTtl = Session!.Ttl;
        return sessionTtl < ttl ? sessionTtl : ttl;
    }

    /// <summary>
    /// Starts a renewal, or returns false if one is already in flight. In that case, another renewal is sent as soon as the pending one completes,
    /// because the pending one might have been sent to the previous primary.
    /// </summary>
    private bool TryBeginRenewal()
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var isIdle = (state & Renewing) == 0;
            var newState = state | (isIdle ? Renewing : RenewalRequested);
            var observedState = Interlocked.CompareExchange(ref _state, newState, state);
            if (observedState == state)
                return isIdle;
        }
    }

    // This must be the last step in processing a reply. Afterward, the wheel's thread can send the next renewal, which overwrites
    // the send time of this one.
    private void EndRenewal()
    {
        var previousState = Interlocked.And(ref _state, ~(Renewing | RenewalRequested));
        if ((previousState & RenewalRequested) != 0)
            RenewSoon();
    }

    // The TTL is limited by the maximum hold time. It's never 0, because Redis would delete the key.
    private TimeSpan GetRenewalTtl(TimeSpan now)
    {
        var remainingHoldTime = MaxHoldEndsAt - now;
        if (remainingHoldTime >= Ttl)
            return Ttl;
        return remainingHoldTime > MinTtl ? remainingHoldTime : MinTtl;
    }

    // Two calls that extend the entry can be in flight concurrently, so keep the later deadline.
    private void ExtendDeadline(TimeSpan deadline)
    {
        while (true)
        {
            var current = Volatile.Read(ref _deadlineTicks);
            if (deadline.Ticks <= current)
                return;

            var observed = Interlocked.CompareExchange(ref _deadlineTicks, deadline.Ticks, current);
            if (observed == current)
                return;
        }
    }

    /// <summary>
    /// Schedules the next call of <see cref="OnDue"/>, no later than the time at which a loss must be signaled. Marks the entry as lost if the
    /// provider is being disposed or the session is over.
    /// </summary>
    private void ScheduleNext(TimeSpan due)
    {
        var latest = SignalLossAt;
        var isScheduled = Host.Wheel.Schedule(this, due < latest ? due : latest);
        if (!isScheduled || Host.IsClosing)
            Lose(LossCause.Shutdown);
        else if (Session is { HasEnded: true })
            Expire();

        // Another thread might have released or lost the entry just before it was rescheduled.
        if (HasEnded)
            Host.Wheel.Cancel(this);
    }

    private void LogHeldOverTtlOnce(TimeSpan now)
    {
        if (_hasLoggedHeldOverTtl || Session is not null)
            return;
        if (_lease is not { } lease || now - lease.GrantedAt < Ttl)
            return;

        _hasLoggedHeldOverTtl = true;
        Host.OnHeldOverTtl(lease, Ttl);
    }
}
