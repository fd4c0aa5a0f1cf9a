namespace RedisLocking.FaultTests.Histories;

/// <summary>
/// Represents an acquired lease and its events. The lease is known to be held from the time it was received until <c>Until</c>. That is the holder's
/// last successful check or known deadline, but no later than a release, a loss, or the exit of the process.
/// </summary>
/// <param name="Asked">The request.</param>
/// <param name="Granted">The acquisition.</param>
/// <param name="Events">All events of the attempt, in order.</param>
/// <param name="Until">The end of the interval in which the lease is known to be held. It's never before the start.</param>
internal sealed record Lease(Asked Asked, Granted Granted, IReadOnlyList<HistoryEvent> Events, TimeSpan Until)
{
    public string Lock => Asked.Lock;

    public HeldAs As => Asked.As;

    public long Token => Granted.Token;

    public TimeSpan From => Granted.At;

    /// <summary>Gets the earliest possible grant time. Redis granted the lease between this time and <see cref="From"/>.</summary>
    public TimeSpan Earliest => Granted.NotBefore > Asked.At ? Granted.NotBefore : Asked.At;

    /// <summary>Gets a value indicating whether the lease is known to have been held. A lease that was lost before it arrived was never held.</summary>
    public bool WasHeld => Until > From;

    public bool Excludes(Lease other) => Lock == other.Lock && (As.IsAlone || other.As.IsAlone);

    public static Lease Of(Asked asked, Granted granted, IReadOnlyList<HistoryEvent> events, TimeSpan processEnded)
    {
        var known = granted.Until;
        var end = processEnded;
        foreach (var one in events)
        {
            if (one is Lost or Releasing && one.At < end)
                end = one.At;
            var shown = one switch { Kept kept => kept.Until, Releasing releasing => releasing.At, _ => known };
            known = shown > known ? shown : known;
        }

        var until = known < end ? known : end;
        return new Lease(asked, granted, events, until < granted.At ? granted.At : until);
    }
}
