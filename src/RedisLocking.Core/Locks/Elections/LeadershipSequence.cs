namespace RedisLocking.Core.Locks.Elections;

/// <summary>
/// Determines which leadership changes are reported to one observer of an election. Each time the observer reads the state of the election, this
/// class compares it with the last reported state. It reports only changes, and never reports a state that is older than one that was already read.
/// </summary>
/// <remarks>
/// <para>
/// An observer gets the state only through sequential reads. A message or timer merely triggers the next read, so an outdated or incorrect
/// message is harmless, and a lost message delays the report by one polling interval.
/// </para>
/// <para>
/// Each read returns a newer state than the previous read, with one exception: a Redis server that was promoted or restarted from a
/// snapshot can return a previous leader. Its fencing token is less than one that was already seen, which shows that it has been replaced,
/// so the state is treated as "no leader".
/// </para>
/// <code>
///   State that was read               Last report      New report
///   no leader                         no leader        none
///   no leader                         a leader         no leader
///   a lower token than the highest    (the state is treated as "no leader")
///   the same token and value          that leader      none
///   the same token, lower revision    that leader      none (the server was restored from a snapshot)
///   anything else                     any              the leader that was read
/// </code>
/// The first read is always reported. If a value changes twice between two reads, only the second change is reported. A leader that came and went between two
/// reads is not reported.
/// </remarks>
internal sealed class LeadershipSequence
{
    private bool _hasReported;
    private Proclamation? _reported;
    private Proclamation? _newest;

    /// <summary>Processes the state that was read, and returns the change to report, or null if there is none.</summary>
    /// <param name="current">The current leader, or null if there is none.</param>
    public LeadershipChange? Update(Proclamation? current)
    {
        current = CorrectOutdatedState(current);
        _newest = current ?? _newest;
        if (_hasReported && Equals(current?.Leader, _reported?.Leader))
            return null;

        var change = new LeadershipChange(current?.Leader, _reported?.Leader);
        _hasReported = true;
        _reported = current;
        return change;
    }

    /// <summary>Returns null in place of a previous leader, and the newest known value in place of a previous value of the same leader.</summary>
    private Proclamation? CorrectOutdatedState(Proclamation? current)
    {
        if (current is null || _newest is not { } newest)
            return current;

        if (current.Leader.FencingToken < newest.Leader.FencingToken)
            return null;

        var isPreviousValue = current.Leader.FencingToken == newest.Leader.FencingToken && current.Revision < newest.Revision;
        return isPreviousValue ? newest : current;
    }
}
