namespace RedisLocking.Optimistic;

/// <summary>
/// How much of the history is kept. Later writes remove what is beyond a limit, several states at once. So some states stay
/// longer. Without limits, only <see cref="IStoreHistory.CompactAsync"/> removes anything.
/// </summary>
public sealed record HistoryLimits
{
    private static readonly TimeSpan LongestAge = TimeSpan.FromDays(3650);

    /// <summary>How long earlier states are kept: 1 s to 3,650 days.</summary>
    /// <value>Default: null, no limit.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public TimeSpan? MaxAge
    {
        get;
        init => field = value is null || (value >= TimeSpan.FromSeconds(1) && value <= LongestAge)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{nameof(MaxAge)} must be between 1 s and 3,650 days, or null.");
    }

    /// <summary>
    /// How long the states of an entry are kept after it was deleted or has ended: 1 min to 3,650 days. Then all of them are removed, whatever
    /// the other limits say.
    /// </summary>
    /// <value>Default: null, they are kept like those of other entries.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public TimeSpan? MaxAgeOfDeleted
    {
        get;
        init => field = value is null || (value >= TimeSpan.FromMinutes(1) && value <= LongestAge)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{nameof(MaxAgeOfDeleted)} must be between 1 min and 3,650 days, or null.");
    }

    /// <summary>How many earlier states of each entry are kept: 1 to 1,000,000. Those of the last minute are always kept, because watches may not have read them yet.</summary>
    /// <value>Default: null, no limit.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public int? MaxVersions
    {
        get;
        init => field = value is null or (>= 1 and <= 1_000_000)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{nameof(MaxVersions)} must be between 1 and 1,000,000, or null.");
    }
}
