namespace RedisLocking.Contention;

/// <summary>Decides for how long a hold passes between the callers of this process. Guarded by its owner.</summary>
/// <remarks>
/// A hold passes on only during the budget, which counts from an answer of Redis. If another process waits, an answer begins the budget
/// again only while the turn lasts: until the callers that waited at its beginning are served, and for a few hand-offs at most.
/// </remarks>
internal struct Turn
{
    // A hand-off takes two round trips. So it costs a ninth of the time, if the process has enough callers.
    private const int RoundTrips = 16;

    private TimeSpan _budgetEnds;
    private TimeSpan _ends;
    private int _callersLeft;

    /// <summary>How long the last call took that granted or extended the hold.</summary>
    public TimeSpan RoundTrip { get; set; }

    public readonly bool HasBudgetAt(TimeSpan now) => now < _budgetEnds;

    /// <summary>Whether the hold may pass on although another process waits. Without a budget, it needs an answer first.</summary>
    public readonly bool MayPassAt(TimeSpan now) => HasBudgetAt(now) || LastsAt(now);

    /// <summary>Whether a call should be sent beside the work that begins now, because a later one would keep the next caller waiting.</summary>
    public readonly bool NeedsAnswerAt(TimeSpan now) => LastsAt(now) && now + RoundTrip >= _budgetEnds && _budgetEnds < _ends;

    /// <summary>Redis has granted the hold, or has answered that no other process waits.</summary>
    public void Begin(LockKind kind, int callers, TimeSpan now)
    {
        _budgetEnds = now + kind.LocalPassBudget;
        _ends = now + Shorter(RoundTrips * RoundTrip, kind.MaxTurn);
        _callersLeft = callers;
    }

    /// <summary>Redis has answered that it still has the hold.</summary>
    public void Confirm(LockKind kind, bool othersWait, int callers, TimeSpan sent, TimeSpan now)
    {
        RoundTrip = now - sent;
        if (!othersWait)
            Begin(kind, callers, now);
        else if (LastsAt(now) && _budgetEnds < _ends)
            _budgetEnds = Shorter(now + kind.LocalPassBudget, _ends);
    }

    public void CountGrant() => _callersLeft = Math.Max(_callersLeft - 1, 0);

    /// <summary>The next caller gets the hold only after another answer.</summary>
    public void EndBudget() => _budgetEnds = TimeSpan.MinValue;

    public void End() => (_budgetEnds, _callersLeft) = (TimeSpan.MinValue, 0);

    private static TimeSpan Shorter(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private readonly bool LastsAt(TimeSpan now) => _callersLeft > 0 && now < _ends;
}
