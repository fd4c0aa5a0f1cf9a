using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Optimistic.History;

/// <summary>The answer of <c>changes.lua</c>. Each reader asks it whether the page is complete for its own range and place.</summary>
internal sealed class ChangeScan
{
    private readonly HashSet<ChangePosition> _missing = [];
    private readonly List<(string Key, ChangePosition End)> _gaps = [];
    private readonly ChangePosition _dropped;
    private readonly long _oldestRevision;

    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public ChangeScan(PartAnswer answer, bool hasNewest)
    {
        var remarks = answer.NextNumber() - 1;
        if (remarks < 0)
            throw HistoryRules.NoHistory();
        if (remarks > 0)
            (_dropped, _oldestRevision) = (ChangeIds.Read(answer.NextText()), answer.NextNumber());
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
            var (position, key) = (ChangeIds.Read(answer.NextText()), answer.NextText());
            changes[index] = new StoredChange(key, position, answer.NextEntry(key));
        }

        Changes = changes;
    }

    /// <summary>The changes of all ranges of the query.</summary>
    public IReadOnlyList<StoredChange> Changes { get; }

    /// <summary>Where the page ends. Null if the history has no change after its beginning.</summary>
    public ChangePosition? Reached { get; }

    /// <summary>The last change that Redis looked at. The limits may have removed the others of its transaction.</summary>
    public ChangePosition? LastSeen { get; }

    public bool HasMore { get; }

    /// <summary>A change of the newest transaction in the history, if the query asked for it.</summary>
    public ChangePosition? Newest { get; }

    /// <summary>How long it takes until the next entry ends, if one ends at a time.</summary>
    public TimeSpan? NextEnd { get; }

    /// <summary>Whether Redis may have lost changes before this place, for example in a failover.</summary>
    public bool Doubts(ReadPlace place)
    {
        if (place.Witness is not { } witness || !_missing.Contains(witness))
            return false;
        if (witness.IsAfter(_dropped))
            return true;

        // The limits may have removed the witness. That is enough for a reader that has received no change and cannot go back.
        return _dropped.IsAfter(place.After) && (place.After.IsChange() || place.Earlier is not null);
    }

    /// <summary>The error for a reader that relies on this witness. Null unless Redis has certainly lost it.</summary>
    public HistoryCompactedException? Loss(ChangePosition? witness) => witness is { } change && _missing.Contains(change) && change.IsAfter(_dropped)
        ? new HistoryCompactedException(_oldestRevision, "Redis has lost changes that were read before, for example in a failover. List the entries again.")
        : null;

    /// <summary>The error for a reader at this place. Null if the page has all that the reader lacks.</summary>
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
