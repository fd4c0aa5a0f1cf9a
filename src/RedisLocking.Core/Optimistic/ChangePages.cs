using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Creates the pages of an <see cref="IRangeHistory"/>, so that their positions follow the same rules in all stores.</summary>
internal static class ChangePages
{
    // A watch that finds no changes reports a new position at most this often. A revision is a time in microseconds.
    private const long MicrosecondsBetweenPositions = 1_000_000;

    // A caller that resumes from the position of a change can detect that a failover lost the change, no matter how late it resumes. With a
    // later position, that's possible only until the retention limits pass it. The reported position therefore remains at a change until
    // the replicas have had time to receive it.
    private const long MicrosecondsAfterChange = 10_000_000;

    /// <summary>Creates the page for a single read.</summary>
    /// <param name="changes">The changes of the range.</param>
    /// <param name="reached">The position up to which the read examined the changes of all entries.</param>
    /// <param name="hasMore">Whether there are changes after that.</param>
    public static ChangePage CreateForRead(IReadOnlyList<StoredChange> changes, ChangePosition reached, bool hasMore)
    {
        // Prefer the position of the last change if it's in the revision that was reached, so that the caller can detect a failover.
        var position = reached;
        if (changes is [.., var last] && last.Position.Revision == reached.Revision)
            position = last.Position;

        return new ChangePage(changes, hasMore) { Position = position };
    }

    /// <summary>Creates the next page of a watch, or returns null if there are no changes and it's too early to report a new position.</summary>
    /// <param name="changes">The changes of the range.</param>
    /// <param name="reached">The position up to which the read examined the changes of all entries.</param>
    /// <param name="hasMore">Whether there are changes after that.</param>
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
