namespace RedisLocking.Cli.Values;

/// <summary>
/// Represents the timeline of a lease that is held while a command runs. The timeline starts just before the request that sets the TTL is sent:
/// <code>
/// 0 ──── renew at TTL/3 ──── send TERM ──── send KILL ── margin ── TTL: another caller can acquire the lock
///                                └──── grace ────┘
/// </code>
/// A renewal restarts the timeline. The order is always the same, because the grace period is at most half of the TTL.
/// </summary>
/// <param name="Ttl">The TTL that each renewal sets.</param>
/// <param name="Grace">The time that the command has between TERM and KILL.</param>
internal sealed record LeaseTimes(TimeSpan Ttl, TimeSpan Grace)
{
    /// <summary>The upper bound of the default grace period.</summary>
    private static readonly TimeSpan MaxDefaultGrace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinMargin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxMargin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Gets the time of the renewal. At least two retries fit between it and <see cref="TerminateAt"/>.</summary>
    public TimeSpan RenewAt => Ttl / 3;

    /// <summary>Gets the time when the command receives TERM if no renewal has succeeded.</summary>
    public TimeSpan TerminateAt => KillAt - Grace;

    /// <summary>Gets the time by which the command must have exited.</summary>
    public TimeSpan KillAt => Ttl - Margin;

    /// <summary>Gets the delay after a failed renewal: a tenth of <see cref="RenewAt"/>, but at most 1 second.</summary>
    public TimeSpan RetryDelay => Durations.Clamp(Ttl / 30, TimeSpan.Zero, MaxRetryDelay);

    /// <summary>Gets the allowance for the delivery of KILL, clock drift and a late timer: 5% of the TTL, from 10 ms to 1 s.</summary>
    private TimeSpan Margin => Durations.Clamp(Ttl / 20, MinMargin, MaxMargin);

    /// <summary>Returns a third of the TTL, but at most 10 seconds.</summary>
    public static TimeSpan GetDefaultGrace(TimeSpan ttl) => Durations.Clamp(ttl / 3, TimeSpan.Zero, MaxDefaultGrace);

    /// <summary>Returns the maximum grace period that leaves enough time for renewals.</summary>
    public static TimeSpan GetMaxGrace(TimeSpan ttl) => ttl / 2;
}
