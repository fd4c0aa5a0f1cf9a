namespace RedisLocking.Optimistic;

/// <summary>
/// Specifies how much history is retained. States that exceed a limit are removed in batches by later writes, so some are retained longer.
/// Without limits, only <see cref="IStoreHistory.CompactAsync"/> removes states.
/// </summary>
public sealed record HistoryLimits
{
    private static readonly TimeSpan MaxAllowedAge = TimeSpan.FromDays(3650);

    /// <summary>Gets the time for which previous states are retained, from 1 s to 3,650 days.</summary>
    /// <value>Default: null, no limit.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public TimeSpan? MaxAge
    {
        get;
        init => field = value is null || (value >= TimeSpan.FromSeconds(1) && value <= MaxAllowedAge)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{nameof(MaxAge)} must be between 1 s and 3,650 days, or null.");
    }

    /// <summary>
    /// Gets the time for which the states of an entry are retained after the entry is deleted or expires, from 1 min to 3,650 days. After
    /// this time, all of its states are removed, regardless of the other limits.
    /// </summary>
    /// <value>Default: null, which applies the same limits as for other entries.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public TimeSpan? MaxAgeOfDeleted
    {
        get;
        init => field = value is null || (value >= TimeSpan.FromMinutes(1) && value <= MaxAllowedAge)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{nameof(MaxAgeOfDeleted)} must be between 1 min and 3,650 days, or null.");
    }

    /// <summary>
    /// Gets the number of previous states that are retained for each entry, from 1 to 1,000,000. States from the last minute are always
    /// retained, because watches might not have read them yet.
    /// </summary>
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
