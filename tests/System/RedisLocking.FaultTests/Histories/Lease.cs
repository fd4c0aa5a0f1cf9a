namespace RedisLocking.FaultTests.Histories;

/// <summary>
/// Represents an acquired lease and its events. The lease is known to be held from the time it was received until <c>Until</c>. That is the holder's
/// last successful check or known deadline, but no later than a release, a loss, or the exit of the process.
/// </summary>
/// <param name="Request">The request.</param>
/// <param name="Granted">The acquisition.</param>
/// <param name="Events">All events of the attempt, in order.</param>
/// <param name="Until">The end of the interval in which the lease is known to be held. It's never before <see cref="From"/>.</param>
internal sealed record Lease(Requested Request, Granted Granted, IReadOnlyList<HistoryEvent> Events, TimeSpan Until)
{
    public string Lock => Request.Lock;

    public HeldAs As => Request.As;

    public long Token => Granted.Token;

    public TimeSpan From => Granted.At;

    /// <summary>Gets the earliest possible grant time. Redis granted the lease between this time and <see cref="From"/>.</summary>
    public TimeSpan EarliestGrantTime => Granted.NotBefore > Request.At ? Granted.NotBefore : Request.At;

    /// <summary>Gets a value indicating whether the lease is known to have been held. A lease that was lost before it arrived was never held.</summary>
    public bool WasHeld => Until > From;

    public bool Excludes(Lease other) => Lock == other.Lock && (As.IsExclusive || other.As.IsExclusive);

    public static Lease Create(Requested request, Granted granted, IReadOnlyList<HistoryEvent> events, TimeSpan processExitTime)
    {
        var confirmedUntil = granted.Until;
        var end = processExitTime;
        foreach (var historyEvent in events)
        {
            if (historyEvent is Lost or Releasing && historyEvent.At < end)
                end = historyEvent.At;

            if (historyEvent is StillHeld stillHeld && stillHeld.Until > confirmedUntil)
                confirmedUntil = stillHeld.Until;
            else if (historyEvent is Releasing && historyEvent.At > confirmedUntil)
                confirmedUntil = historyEvent.At;
        }

        var until = confirmedUntil < end ? confirmedUntil : end;
        return new Lease(request, granted, events, until < granted.At ? granted.At : until);
    }
}
