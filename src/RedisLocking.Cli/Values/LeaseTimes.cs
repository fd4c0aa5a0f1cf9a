namespace RedisLocking.Cli.Values;

/// <summary>
/// The times of a lease that is held while a command runs. They count from before the request that set the TTL was sent:
/// <code>
/// 0 ──── renewed at TTL/3 ──── warned: TERM ──── ended: KILL ── margin ── TTL: somebody else may have it
///                                     └──── grace ────┘
/// </code>
/// A renewal moves all of them. They keep their order because the grace is at most half of the TTL.
/// </summary>
/// <param name="Ttl">The TTL that each renewal sets.</param>
/// <param name="Grace">The time that the command has between TERM and KILL.</param>
internal sealed record LeaseTimes(TimeSpan Ttl, TimeSpan Grace)
{
    /// <summary>The longest default for the grace period.</summary>
    private static readonly TimeSpan LongestDefaultGrace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeastMargin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LargestMargin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>When to renew. Two more attempts fit between this and the warning.</summary>
    public TimeSpan Renewal => Ttl / 3;

    /// <summary>When to tell the command to end, if no renewal succeeded until then.</summary>
    public TimeSpan Warning => End - Grace;

    /// <summary>When the command must have ended.</summary>
    public TimeSpan End => Ttl - Margin;

    /// <summary>The pause after a failed renewal.</summary>
    public TimeSpan Pause => Durations.Clamp(Ttl / 30, TimeSpan.Zero, LongestPause);

    /// <summary>Allows for the delivery of KILL, two clocks with different speeds, and a late timer: 5 % of the TTL, between 10 ms and 1 s.</summary>
    private TimeSpan Margin => Durations.Clamp(Ttl / 20, LeastMargin, LargestMargin);

    /// <summary>A third of the TTL, at most 10 s.</summary>
    public static TimeSpan DefaultGrace(TimeSpan ttl) => Durations.Clamp(ttl / 3, TimeSpan.Zero, LongestDefaultGrace);

    /// <summary>The longest grace period that leaves enough time for renewals.</summary>
    public static TimeSpan LongestGrace(TimeSpan ttl) => ttl / 2;
}
