namespace RedisLocking.Acquisition;

/// <summary>Determines how long a lock entry can pass between callers in this process before it's released in Redis. Guarded by its owner's gate.</summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share.
/// </para>
/// <para>
/// The <em>budget</em> (<see cref="LockKind.LocalPassBudget"/>) is how long a confirmation from Redis remains valid. An entry passes to the next caller
/// only if it was released within the budget. The budget is measured from the time at which the confirming request was sent, because Redis can lose
/// the entry while the reply is in flight.
/// </para>
/// <para>
/// The <em>turn</em> keeps the lock fair to other processes. If another process is waiting, a reply renews the budget only during the turn. The turn is over
/// when the callers that were waiting at its start have been served, after a limited number of round trips, or after <see cref="LockKind.MaxTurn"/>,
/// whichever comes first.
/// </para>
/// </remarks>
internal struct Turn
{
    // The maximum length of a turn. A handoff to another process takes two round trips, so with enough local callers, handoffs account for only 2 of
    // every 18 round trips.
    private const int MaxRoundTrips = 16;

    private TimeSpan _budgetEndsAt;
    private TimeSpan _endsAt;
    private TimeSpan _releasedAt;
    private int _remainingCallers;

    /// <summary>The duration of the last call that acquired or extended the entry.</summary>
    private TimeSpan _roundTrip;

    /// <summary>Gets whether the last lease was released within the budget. A reply that arrives after the release can make this true.</summary>
    public readonly bool IsReleaseConfirmed => HasBudgetAt(_releasedAt);

    /// <summary>
    /// Returns whether the entry can pass to a local waiter even though another process is waiting. If the budget has expired, a
    /// reply is needed first.
    /// </summary>
    public readonly bool MayPassAt(TimeSpan now) => HasBudgetAt(now) || IsActiveAt(now);

    /// <summary>
    /// Returns whether a request to renew the budget should be sent while the lease that starts now is held, because sending it after the release
    /// would delay the next caller.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="holdTime">The expected hold time of the lease, or zero if it's unknown.</param>
    public readonly bool NeedsReplyAt(TimeSpan now, TimeSpan holdTime = default)
    {
        var budgetEndsWithinRoundTrip = now + holdTime + _roundTrip >= _budgetEndsAt;
        var canExtendBudget = _budgetEndsAt < _endsAt;
        return IsActiveAt(now) && budgetEndsWithinRoundTrip && canExtendBudget;
    }

    /// <summary>Returns whether a lease that starts now is expected to be released during the turn.</summary>
    public readonly bool HasTimeFor(TimeSpan holdTime, TimeSpan now) => IsActiveAt(now + holdTime);

    /// <summary>Returns how long after the start of a lease to send the request that confirms its release.</summary>
    public readonly TimeSpan GetConfirmationDelay(LockKind kind, TimeSpan holdTime)
    {
        // A confirmation is usable from its reply until its budget expires. Aim for a release in the middle of that period.
        var usablePeriod = kind.LocalPassBudget - _roundTrip;
        return usablePeriod > TimeSpan.Zero ? holdTime - _roundTrip - (usablePeriod / 2) : TimeSpan.Zero;
    }

    /// <summary>Records that Redis granted the lock to a request that was sent at <paramref name="sentAt"/>.</summary>
    public void OnGranted(LockKind kind, TimeSpan sentAt, TimeSpan now)
    {
        RecordRoundTrip(kind, sentAt, now);
        _budgetEndsAt = sentAt + kind.LocalPassBudget;
    }

    /// <summary>Starts a turn for the waiting callers. Called for the entry's first lease, and whenever no other process is waiting.</summary>
    public void Begin(LockKind kind, int callers, TimeSpan now)
    {
        _endsAt = now + Min(MaxRoundTrips * _roundTrip, kind.MaxTurn);
        _remainingCallers = callers;
    }

    /// <summary>Records that Redis still had the entry when it ran a request that was sent at <paramref name="sentAt"/>.</summary>
    public void Confirm(LockKind kind, bool othersWait, int callers, TimeSpan sentAt, TimeSpan now)
    {
        RecordRoundTrip(kind, sentAt, now);
        var confirmedUntil = sentAt + kind.LocalPassBudget;
        if (!othersWait)
        {
            Begin(kind, callers, now);
            ExtendBudget(confirmedUntil);
        }
        else if (IsActiveAt(now))
        {
            ExtendBudget(Min(confirmedUntil, _endsAt));
        }
    }

    /// <summary>Records that one of the turn's callers has received the entry.</summary>
    public void OnCallerServed() => _remainingCallers = Math.Max(_remainingCallers - 1, 0);

    public void OnReleased(TimeSpan now) => _releasedAt = now;

    /// <summary>Expires the budget, so that the next caller receives the entry only after another reply.</summary>
    public void EndBudget() => _budgetEndsAt = TimeSpan.MinValue;

    /// <summary>Expires both the budget and the turn.</summary>
    public void End()
    {
        _budgetEndsAt = TimeSpan.MinValue;
        _remainingCallers = 0;
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private void RecordRoundTrip(LockKind kind, TimeSpan sentAt, TimeSpan now)
    {
        _roundTrip = now - sentAt;
        kind.RecordRoundTrip(sentAt, now);
    }

    // Replies can arrive out of order, and an older one must not shorten the budget.
    private void ExtendBudget(TimeSpan end)
    {
        if (end > _budgetEndsAt)
            _budgetEndsAt = end;
    }

    private readonly bool HasBudgetAt(TimeSpan time) => time < _budgetEndsAt;

    private readonly bool IsActiveAt(TimeSpan now) => _remainingCallers > 0 && now < _endsAt;
}
