using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Optimistic.History;

/// <summary>Represents the reply of <c>changes.lua</c>. Each reader uses it to check whether the page is complete for its range and cursor.</summary>
internal sealed class ChangeScan
{
    private readonly HashSet<ChangePosition> _missing = [];
    private readonly List<(string Key, ChangePosition End)> _gaps = [];
    private readonly ChangePosition _dropped;
    private readonly long _oldestRevision;

    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public ChangeScan(PartReply reply, bool hasNewest)
    {
        var noticeCount = reply.NextNumber() - 1;
        if (noticeCount < 0)
            throw HistoryRules.CreateNotEnabledException();
        if (noticeCount > 0)
        {
            _dropped = ChangeIds.Parse(reply.NextText());
            _oldestRevision = reply.NextNumber();
        }

        for (; noticeCount > 0; noticeCount--)
        {
            if (reply.NextNumber() == 0)
                _missing.Add(ChangeIds.Parse(reply.NextText()));
            else
                _gaps.Add((reply.NextText(), ChangeIds.Parse(reply.NextText())));
        }

        Newest = hasNewest ? ChangeIds.ParseOptional(reply.NextText()) : null;
        HasMore = reply.NextNumber() == 1;
        NextExpiration = reply.NextNumber() is var milliseconds and > 0 ? TimeSpan.FromMilliseconds(milliseconds) : null;
        LastSeen = ChangeIds.ParseOptional(reply.NextText());
        Reached = reply.NextNumber() == 1 && LastSeen is { } seen ? ChangePositions.AfterTransaction(seen.Revision) : LastSeen;
        var changes = new StoredChange[reply.NextNumber()];
        for (var index = 0; index < changes.Length; index++)
        {
            var position = ChangeIds.Parse(reply.NextText());
            var key = reply.NextText();
            changes[index] = new StoredChange(key, position, reply.NextEntry(key));
        }

        Changes = changes;
    }

    /// <summary>Gets the changes of all ranges of the query.</summary>
    public IReadOnlyList<StoredChange> Changes { get; }

    /// <summary>Gets the position at which the page ends, or null if the history has no change after the start of the page.</summary>
    public ChangePosition? Reached { get; }

    /// <summary>Gets the last change that Redis examined. The retention limits might have removed the other changes in its transaction.</summary>
    public ChangePosition? LastSeen { get; }

    public bool HasMore { get; }

    /// <summary>Gets a change of the newest transaction in the history, if the query requested it.</summary>
    public ChangePosition? Newest { get; }

    /// <summary>Gets the time until the next entry with a TTL expires, or null if there is none.</summary>
    public TimeSpan? NextExpiration { get; }

    /// <summary>Determines whether Redis might have lost changes before the cursor, for example in a failover.</summary>
    public bool MightHaveLostChanges(ReadCursor cursor)
    {
        if (cursor.Witness is not { } witness || !_missing.Contains(witness))
            return false;
        if (witness.IsAfter(_dropped))
            return true;

        // The retention limits might have removed the witness. Accept that explanation unless they have also passed the cursor, and the
        // reader has received a change or can rewind.
        return _dropped.IsAfter(cursor.After) && (cursor.After.IsChange() || cursor.Earlier is not null);
    }

    /// <summary>Returns the exception for a reader that relies on the witness if Redis has definitely lost it; otherwise, null.</summary>
    public HistoryCompactedException? FindLossError(ChangePosition? witness) => witness is { } change && _missing.Contains(change) && change.IsAfter(_dropped)
        ? new HistoryCompactedException(_oldestRevision, "Redis has lost changes that were read before, for example in a failover. List the entries again.")
        : null;

    /// <summary>Returns the exception for a reader at the cursor, or null if the page contains every change that the reader needs.</summary>
    public HistoryCompactedException? FindError(KeyRange range, ReadCursor cursor)
    {
        if (FindLossError(cursor.Witness) is { } loss)
            return loss;
        foreach (var (key, end) in _gaps)
        {
            if (end.IsAfter(cursor.After) && (key.Length == 0 || range.Contains(key)))
                return new HistoryCompactedException(_oldestRevision);
        }

        return MightHaveLostChanges(cursor) ? new HistoryCompactedException(_oldestRevision) : null;
    }
}
