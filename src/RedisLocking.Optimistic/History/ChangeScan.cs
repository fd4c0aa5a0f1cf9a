using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Represents one page of changes, as returned by <c>changes.lua</c>. Multiple readers can share a page, and each of them checks whether the page is
/// complete for its key range and cursor. A cursor is the position up to which a reader has read the history.
/// </summary>
/// <remarks>
/// A witness is a change that a reader has already seen. If Redis no longer has it, either the retention limits removed it or Redis has lost data.
/// </remarks>
internal sealed class ChangeScan
{
    // The type code of a notice that reports a missing witness. Any other notice in the reply reports a gap in the history.
    private const int MissingWitnessNotice = 0;

    private readonly HashSet<ChangePosition> _missingWitnesses = [];

    // Each gap indicates that changes of a key are missing up to the End position. An empty key represents all entries.
    private readonly List<(string Key, ChangePosition End)> _gaps = [];

    // The newest change that the retention limits have removed.
    private readonly ChangePosition _lastDroppedChange;
    private readonly long _oldestRevision;

    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public ChangeScan(PartReply reply, bool hasNewest)
    {
        // The reply starts with 0 if the history is disabled, and otherwise with the number of notices plus one.
        var noticeCount = reply.ReadNumber() - 1;
        if (noticeCount < 0)
            throw HistoryRules.CreateNotEnabledException();
        if (noticeCount > 0)
        {
            _lastDroppedChange = ChangeIds.Parse(reply.ReadString());
            _oldestRevision = reply.ReadNumber();
        }

        for (; noticeCount > 0; noticeCount--)
            ReadNotice(reply);

        if (hasNewest)
            Newest = ChangeIds.ParseOptional(reply.ReadString());
        HasMore = reply.ReadNumber() == 1;
        var millisecondsToExpiration = reply.ReadNumber();
        NextExpiration = millisecondsToExpiration > 0 ? TimeSpan.FromMilliseconds(millisecondsToExpiration) : null;
        LastSeen = ChangeIds.ParseOptional(reply.ReadString());
        var endsTransaction = reply.ReadNumber() == 1;
        Reached = endsTransaction && LastSeen is { } seen ? ChangePositions.AfterTransaction(seen.Revision) : LastSeen;
        Changes = ReadChanges(reply);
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
        if (cursor.Witness is not { } witness || !_missingWitnesses.Contains(witness))
            return false;
        if (witness.IsAfter(_lastDroppedChange))
            return true;

        // The retention limits might have removed the witness, so its absence alone doesn't indicate a loss.
        var hasRetentionPassedCursor = _lastDroppedChange.IsAfter(cursor.After);
        var isAtChangeOrCanRewind = cursor.After.IsChange() || cursor.Earlier is not null;
        return hasRetentionPassedCursor && isAtChangeOrCanRewind;
    }

    /// <summary>Returns an exception if Redis has definitely lost the witness, which means that the retention limits can't explain its absence.</summary>
    public HistoryCompactedException? FindLossError(ChangePosition? witness)
    {
        var isLost = witness is { } change && _missingWitnesses.Contains(change) && change.IsAfter(_lastDroppedChange);
        if (!isLost)
            return null;

        return new HistoryCompactedException(
            _oldestRevision, "Redis has lost changes that were read before, for example in a failover. List the entries again.");
    }

    /// <summary>Returns the exception for a reader at the cursor, or null if the page contains every change that the reader needs.</summary>
    public HistoryCompactedException? FindError(KeyRange range, ReadCursor cursor)
    {
        if (FindLossError(cursor.Witness) is { } loss)
            return loss;
        foreach (var (key, end) in _gaps)
        {
            var affectsRange = key.Length == 0 || range.Contains(key);
            if (affectsRange && end.IsAfter(cursor.After))
                return new HistoryCompactedException(_oldestRevision);
        }

        return MightHaveLostChanges(cursor) ? new HistoryCompactedException(_oldestRevision) : null;
    }

    private static StoredChange[] ReadChanges(PartReply reply)
    {
        var changes = new StoredChange[reply.ReadNumber()];
        for (var index = 0; index < changes.Length; index++)
        {
            var position = ChangeIds.Parse(reply.ReadString());
            var key = reply.ReadString();
            var entry = reply.ReadEntry(key);
            changes[index] = new StoredChange(key, position, entry);
        }

        return changes;
    }

    private void ReadNotice(PartReply reply)
    {
        var kind = reply.ReadNumber();
        if (kind == MissingWitnessNotice)
        {
            var witness = ChangeIds.Parse(reply.ReadString());
            _missingWitnesses.Add(witness);
            return;
        }

        var key = reply.ReadString();
        var end = ChangeIds.Parse(reply.ReadString());
        _gaps.Add((key, end));
    }
}
