using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Defines the rules for the history that all stores share.</summary>
internal static class HistoryRules
{
    public static InvalidOperationException CreateNotEnabledException() =>
        new("History is not enabled for the store. Enable it with store.History.EnableAsync.");

    /// <summary>Converts an age to microseconds, which is the unit of revisions.</summary>
    public static long? ToMicroseconds(TimeSpan? age) => age?.Ticks / TimeSpan.TicksPerMicrosecond;

    /// <exception cref="ArgumentException">There are no keys or too many, or the revision is out of range.</exception>
    public static void ValidateRead(IReadOnlyList<string> keys, long revision)
    {
        ArgumentNullException.ThrowIfNull(keys);
        if (keys.Count is 0 or > StoreLimits.MaxOperations)
            throw new ArgumentException($"A call can read 1 to 1,000 keys as of a revision; this one has {keys.Count}.", nameof(keys));
        ValidateRevision(revision, nameof(revision));
    }

    /// <exception cref="ArgumentException">An argument is null or out of range.</exception>
    public static void ValidatePageRequest(KeyRange range, ChangePosition after, long last, int limit)
    {
        ArgumentNullException.ThrowIfNull(range);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, StoreLimits.MaxOperations);
        ValidatePosition(after, nameof(after));
        ValidateRevision(last, nameof(last));
    }

    /// <exception cref="ArgumentOutOfRangeException">The position is invalid.</exception>
    public static void ValidatePosition(ChangePosition position, string paramName)
    {
        ValidateRevision(position.Revision, paramName);
        ArgumentOutOfRangeException.ThrowIfNegative(position.Number, paramName);
    }

    /// <exception cref="ArgumentOutOfRangeException">The number isn't a valid revision.</exception>
    public static void ValidateRevision(long revision, string paramName)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revision, paramName);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revision, StoreLimits.MaxNumber, paramName);
    }
}
