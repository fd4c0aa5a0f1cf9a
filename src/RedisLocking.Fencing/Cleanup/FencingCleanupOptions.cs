using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>Provides options that control when old fence rows and stored responses are removed.</summary>
public sealed class FencingCleanupOptions
{
    /// <summary>Gets the minimum age at which a fence row can be removed: 2 days, which is twice the maximum TTL.</summary>
    public static TimeSpan LeastFenceAge => FenceAge.Min;

    /// <summary>Gets or sets the time between two runs. The first run occurs when the host starts.</summary>
    /// <value>1 s to 24 h. The default is 1 h.</value>
    public TimeSpan Interval
    {
        get;
        set => field = value >= TimeSpan.FromSeconds(1) && value <= TimeSpan.FromHours(24)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Interval), value, "The cleanup interval must be 1 s to 24 h.");
    } = TimeSpan.FromHours(1);

    /// <summary>Gets or sets how long the fence row of a lock is retained after its last use.</summary>
    /// <value>2 to 3,650 days. The default is 30 days. A holder that was paused for longer might be able to write.</value>
    public TimeSpan KeepFencesFor { get; set => field = FenceAge.Validate(value, nameof(KeepFencesFor)); } = TimeSpan.FromDays(30);
}
