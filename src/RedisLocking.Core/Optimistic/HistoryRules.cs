using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Rules for the history that all stores share.</summary>
internal static class HistoryRules
{
    public static InvalidOperationException NoHistory() => new("The store has no history. Switch it on with store.History.EnableAsync.");

    /// <summary>An age in the unit of revisions.</summary>
    public static long? Microseconds(TimeSpan? age) => age?.Ticks / TimeSpan.TicksPerMicrosecond;

    /// <exception cref="ArgumentException">There are no keys or too many, or the revision is out of range.</exception>
    public static void ThrowIfUnreadable(IReadOnlyList<string> keys, long revision)
    {
        ArgumentNullException.ThrowIfNull(keys);
        if (keys.Count is 0 or > StoreLimits.MaxOperations)
            throw new ArgumentException($"A call reads 1 to 1,000 keys as of a revision; this one has {keys.Count}.", nameof(keys));
        ThrowIfNoRevision(revision, nameof(revision));
    }

    /// <exception cref="ArgumentException">An argument of a read of changes is missing or out of range.</exception>
    public static void ThrowIfNoPage(KeyRange range, ChangePosition after, long last, int limit)
    {
        ArgumentNullException.ThrowIfNull(range);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, StoreLimits.MaxOperations);
        ThrowIfNoPosition(after, nameof(after));
        ThrowIfNoRevision(last, nameof(last));
    }

    /// <exception cref="ArgumentOutOfRangeException">The position is not one in a history.</exception>
    public static void ThrowIfNoPosition(ChangePosition position, string parameter)
    {
        ThrowIfNoRevision(position.Revision, parameter);
        ArgumentOutOfRangeException.ThrowIfNegative(position.Number, parameter);
    }

    /// <exception cref="ArgumentOutOfRangeException">The number is no revision.</exception>
    public static void ThrowIfNoRevision(long revision, string parameter)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revision, parameter);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revision, StoreLimits.MaxNumber, parameter);
    }
}
