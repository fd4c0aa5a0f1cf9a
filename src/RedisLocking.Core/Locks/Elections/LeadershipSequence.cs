namespace RedisLocking.Core.Locks.Elections;

/// <summary>
/// Decides what one observer of an election reports. Each time the observer reads the state of the election, this class
/// compares it with the last reported state. It reports only changes, and never a state that is older than one it has
/// seen.
/// </summary>
/// <remarks>
/// <para>
/// An observer learns only from reading the state, one read after the other. A message or a timer only triggers the next
/// read. An old or wrong message therefore does no harm, and a lost one delays the report by one interval.
/// </para>
/// <para>
/// Each read returns a newer state than the one before, with one exception: a server that was promoted, or restarted from a
/// snapshot, can return an earlier leader again. The token of that leader is smaller than one already seen, so another
/// leader has replaced it since. It is treated as "no leader".
/// </para>
/// <code>
///   state read                        last report      reported now
///   no leader                         no leader        –
///   no leader                         a leader         no leader
///   a smaller token than any before   as "no leader"
///   the same token and revision       that leader      –
///   the same token, smaller revision  that leader      –  (the same server again, from a snapshot)
///   anything else                     any              the leader that was read
/// </code>
/// If a value changes twice between two reads, only the second change is reported. A leader that came and went between two
/// reads is not reported.
/// </remarks>
internal sealed class LeadershipSequence
{
    private bool _hasReported;
    private Proclamation? _reported;
    private Proclamation? _newest;

    /// <summary>Takes the state that was read, and returns the change to report. Null if there is nothing to report.</summary>
    /// <param name="current">The current leader, or null if there is none.</param>
    public LeadershipChange? Look(Proclamation? current)
    {
        if (current is not null && _newest is { } newest)
        {
            if (current.Leader.FencingToken < newest.Leader.FencingToken)
                current = null;
            else if (current.Leader.FencingToken == newest.Leader.FencingToken && current.Revision < newest.Revision)
                current = newest;
        }

        _newest = current ?? _newest;
        if (_hasReported && Equals(current?.Leader, _reported?.Leader))
            return null;

        var change = new LeadershipChange(current?.Leader, _reported?.Leader);
        (_hasReported, _reported) = (true, current);
        return change;
    }
}
