using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>When old fences and answers are removed.</summary>
public sealed class FencingCleanupOptions
{
    /// <summary>The least age at which a fence may be removed: 2 days, which is twice the longest TTL.</summary>
    public static TimeSpan LeastFenceAge => FenceAge.Least;

    /// <summary>The time between two runs. The first run follows the start of the host.</summary>
    /// <value>Default: 1 h. Allowed: 1 s to 24 h.</value>
    public TimeSpan Interval
    {
        get;
        set => field = value >= TimeSpan.FromSeconds(1) && value <= TimeSpan.FromHours(24)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Interval), value, "The interval of the cleanup is 1 s to 24 h.");
    } = TimeSpan.FromHours(1);

    /// <summary>How long the fence of a lock is kept after its last use. A holder that was paused for longer than this may be able to write.</summary>
    /// <value>Default: 30 days. Allowed: 2 days to 3,650 days.</value>
    public TimeSpan KeepFencesFor { get; set => field = FenceAge.Checked(value, nameof(KeepFencesFor)); } = TimeSpan.FromDays(30);
}
