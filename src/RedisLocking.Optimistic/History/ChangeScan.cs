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
    public ChangeScan(PartAnswer answer, bool hasNewest)
    {
        var remarks = answer.NextNumber() - 1;
        if (remarks < 0)
            throw HistoryRules.NoHistory();
        if (remarks > 0)
        {
            _dropped = ChangeIds.Read(answer.NextText());
            _oldestRevision = answer.NextNumber();
        }

        for (; remarks > 0; remarks--)
        {
            if (answer.NextNumber() == 0)
                _missing.Add(ChangeIds.Read(answer.NextText()));
            else
                _gaps.Add((answer.NextText(), ChangeIds.Read(answer.NextText())));
        }

        Newest = hasNewest ? ChangeIds.ReadOptional(answer.NextText()) : null;
        HasMore = answer.NextNumber() == 1;
        NextEnd = answer.NextNumber() is var milliseconds and > 0 ? TimeSpan.FromMilliseconds(milliseconds) : null;
        LastSeen = ChangeIds.ReadOptional(answer.NextText());
        Reached = answer.NextNumber() == 1 && LastSeen is { } seen ? ChangePositions.AfterTransaction(seen.Revision) : LastSeen;
        var changes = new StoredChange[answer.NextNumber()];
        for (var index = 0; index < changes.Length; index++)
        {
            var position = ChangeIds.Read(answer.NextText());
            var key = answer.NextText();
            changes[index] = new StoredChange(key, position, answer.NextEntry(key));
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
    public TimeSpan? NextEnd { get; }

    /// <summary>Determines whether Redis might have lost changes before the cursor, for example in a failover.</summary>
    public bool Doubts(ReadPlace place)
    {
        if (place.Witness is not { } witness || !_missing.Contains(witness))
            return false;
        if (witness.IsAfter(_dropped))
            return true;

        // The retention limits might have removed the witness. Accept that explanation unless they have also passed the cursor, and the
        // reader has received a change or can rewind.
        return _dropped.IsAfter(place.After) && (place.After.IsChange() || place.Earlier is not null);
    }

    /// <summary>Returns the exception for a reader that relies on the witness if Redis has definitely lost it; otherwise, null.</summary>
    public HistoryCompactedException? Loss(ChangePosition? witness) => witness is { } change && _missing.Contains(change) && change.IsAfter(_dropped)
        ? new HistoryCompactedException(_oldestRevision, "Redis has lost changes that were read before, for example in a failover. List the entries again.")
        : null;

    /// <summary>Returns the exception for a reader at the cursor, or null if the page contains every change that the reader needs.</summary>
    public HistoryCompactedException? Refusal(KeyRange range, ReadPlace place)
    {
        if (Loss(place.Witness) is { } loss)
            return loss;
        foreach (var (key, end) in _gaps)
        {
            if (end.IsAfter(place.After) && (key.Length == 0 || range.Contains(key)))
                return new HistoryCompactedException(_oldestRevision);
        }

        return Doubts(place) ? new HistoryCompactedException(_oldestRevision) : null;
    }
}
