using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>
/// Creates the pages of changes that an <see cref="IRangeHistory"/> returns. Each page has a position from which the caller can resume, and all stores
/// use this class to choose that position.
/// </summary>
internal static class ChangePages
{
    // A watch that finds no changes still reports its progress with an empty page, but at most this often. Revisions are timestamps in microseconds.
    private const long MicrosecondsBetweenPositions = 1_000_000;

    // After a change, a watch waits this long before it reports an empty page with a later position, so that the replicas have time to receive the change.
    // If a failover loses the change, a caller that resumes from the change's own position can detect the loss at any time. A caller that resumes from a
    // later position can detect it only until the retention limits have removed that part of the history.
    private const long MicrosecondsAfterChange = 10_000_000;

    /// <summary>Creates the page for a single read.</summary>
    /// <param name="changes">The changes to keys in the requested range.</param>
    /// <param name="reached">The position up to which the history was examined, including changes to keys outside the range.</param>
    /// <param name="hasMore">Whether the history has changes after <paramref name="reached"/>.</param>
    public static ChangePage CreateForRead(IReadOnlyList<StoredChange> changes, ChangePosition reached, bool hasMore)
    {
        // Prefer the position of the last change if it's in the revision that was reached, so that the caller can detect a failover.
        var position = reached;
        if (changes is [.., var last] && last.Position.Revision == reached.Revision)
            position = last.Position;

        return new ChangePage(changes, hasMore) { Position = position };
    }

    /// <summary>Creates the next page of a watch, or returns null if there are no changes and it's too early to report a new position.</summary>
    /// <param name="changes">The changes to keys in the watched range.</param>
    /// <param name="reached">The position up to which the history was examined, including changes to keys outside the range.</param>
    /// <param name="hasMore">Whether the history has changes after <paramref name="reached"/>.</param>
    /// <param name="reported">The position of the previous page, which is updated to the position of the returned page.</param>
    public static ChangePage? CreateForWatch(IReadOnlyList<StoredChange> changes, ChangePosition reached, bool hasMore, ref ChangePosition reported)
    {
        var minInterval = reported.IsChange() ? MicrosecondsAfterChange : MicrosecondsBetweenPositions;
        var hasNewPosition = reached.IsEndOfRevision() && reached.Revision - reported.Revision >= minInterval;
        if (changes.Count == 0 && !hasNewPosition)
            return null;
        reported = changes is [.., var last] ? last.Position : reached;
        return new ChangePage(changes, hasMore) { Position = reported };
    }
}
