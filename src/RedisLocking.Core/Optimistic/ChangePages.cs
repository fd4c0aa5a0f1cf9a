using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Makes the pages of <see cref="IRangeHistory"/>, whose positions follow the same rules in all stores.</summary>
internal static class ChangePages
{
    private const long MicrosecondsBetweenPositions = 1_000_000;

    // A caller that continues at a change learns whether a failover has lost it, however late it comes. A later position tells that
    // only while the limits have not passed it. So the position stays at a change until the replicas have it.
    private const long MicrosecondsAfterChange = 10_000_000;

    /// <summary>The page of a single read.</summary>
    /// <param name="changes">The changes of the range.</param>
    /// <param name="reached">How far the read has looked at the changes of all entries.</param>
    /// <param name="hasMore">Whether there are changes after that.</param>
    public static ChangePage OfRead(IReadOnlyList<StoredChange> changes, ChangePosition reached, bool hasMore) =>
        new(changes, hasMore) { Position = changes is [.., var last] && last.Position.Revision == reached.Revision ? last.Position : reached };

    /// <summary>The next page of a watch. Null if it has no changes, and it is too soon to tell a new position.</summary>
    /// <param name="changes">The changes of the range.</param>
    /// <param name="reached">How far the read has looked at the changes of all entries.</param>
    /// <param name="hasMore">Whether there are changes after that.</param>
    /// <param name="reported">The position of the last page. It becomes that of the result.</param>
    public static ChangePage? OfWatch(IReadOnlyList<StoredChange> changes, ChangePosition reached, bool hasMore, ref ChangePosition reported)
    {
        var pause = reported.IsChange() ? MicrosecondsAfterChange : MicrosecondsBetweenPositions;
        if (changes.Count == 0 && (!reached.IsEndOfRevision() || reached.Revision - reported.Revision < pause))
            return null;
        reported = changes is [.., var last] ? last.Position : reached;
        return new ChangePage(changes, hasMore) { Position = reported };
    }
}
