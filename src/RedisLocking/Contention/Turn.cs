namespace RedisLocking.Contention;

/// <summary>Decides for how long a hold passes between the callers of this process. Guarded by its owner.</summary>
/// <remarks>
/// A hold passes to the next caller only if it was released within the budget. The budget is measured from the time at which the last request
/// that confirmed this hold was sent, because Redis can lose the hold while the reply is in flight. If another process waits, a reply renews
/// the budget only while the turn lasts: until the callers that waited at its start are served, and for a few handoffs at most.
/// </remarks>
internal struct Turn
{
    // A hand-off takes two round trips. So it costs a ninth of the time, if the process has enough callers.
    private const int RoundTrips = 16;

    private TimeSpan _budgetEnds;
    private TimeSpan _ends;
    private TimeSpan _releasedAt;
    private int _callersLeft;

    /// <summary>How long the last call took that granted or extended the hold.</summary>
    private TimeSpan _roundTrip;

    /// <summary>Whether the last lease was released within the budget. A reply that arrives after the release can make this true.</summary>
    public readonly bool IsReleaseConfirmed => HasBudgetAt(_releasedAt);

    /// <summary>Whether the hold may pass on although another process waits. Without a budget, it needs an answer first.</summary>
    public readonly bool MayPassAt(TimeSpan now) => HasBudgetAt(now) || LastsAt(now);

    /// <summary>Whether a call should be sent beside the work that begins now, because a later one would keep the next caller waiting.</summary>
    public readonly bool NeedsAnswerAt(TimeSpan now) => LastsAt(now) && now + _roundTrip >= _budgetEnds && _budgetEnds < _ends;

    /// <summary>Records that Redis granted the hold to a request that was sent at <paramref name="sent"/>.</summary>
    public void OnGranted(LockKind kind, TimeSpan sent, TimeSpan now)
    {
        _roundTrip = now - sent;
        _budgetEnds = sent + kind.LocalPassBudget;
    }

    /// <summary>Starts a turn for the callers that are waiting: with the first lease of the hold, and whenever no other process waits.</summary>
    public void Begin(LockKind kind, int callers, TimeSpan now)
    {
        _ends = now + Min(RoundTrips * _roundTrip, kind.MaxTurn);
        _callersLeft = callers;
    }

    /// <summary>Records that Redis still had the hold when it ran a request that was sent at <paramref name="sent"/>.</summary>
    public void Confirm(LockKind kind, bool othersWait, int callers, TimeSpan sent, TimeSpan now)
    {
        _roundTrip = now - sent;
        var confirmedUntil = sent + kind.LocalPassBudget;
        if (!othersWait)
        {
            Begin(kind, callers, now);
            ExtendBudget(confirmedUntil);
        }
        else if (LastsAt(now))
        {
            ExtendBudget(Min(confirmedUntil, _ends));
        }
    }

    public void CountGrant() => _callersLeft = Math.Max(_callersLeft - 1, 0);

    public void OnReleased(TimeSpan now) => _releasedAt = now;

    /// <summary>The next caller gets the hold only after another answer.</summary>
    public void EndBudget() => _budgetEnds = TimeSpan.MinValue;

    public void End() => (_budgetEnds, _callersLeft) = (TimeSpan.MinValue, 0);

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    // Replies can arrive out of order, and an older one must not shorten the budget.
    private void ExtendBudget(TimeSpan end)
    {
        if (end > _budgetEnds)
            _budgetEnds = end;
    }

    private readonly bool HasBudgetAt(TimeSpan time) => time < _budgetEnds;

    private readonly bool LastsAt(TimeSpan now) => _callersLeft > 0 && now < _ends;
}
