namespace RedisLocking.Leases;

/// <summary>
/// Calculates lease deadlines on the local clock. The local TTL starts when a command is sent, which is before Redis runs it and starts its own TTL.
/// A safety margin allows for clock drift and for a late timer.
/// </summary>
internal static class LeaseClock
{
    private const int RenewalBucketsPerTtl = 600;

    private static readonly TimeSpan MinMargin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxMargin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the safety margin, which is 5% of the TTL, at least 10 ms and at most 1 s. For comparison, Redlock allows 1% for clock drift alone.
    /// </summary>
    public static TimeSpan GetMargin(TimeSpan ttl)
    {
        var margin = ttl / 20;
        if (margin < MinMargin)
            return MinMargin;
        return margin > MaxMargin ? MaxMargin : margin;
    }

    /// <summary>
    /// Converts a TTL to milliseconds for Redis. The value is rounded up, so that the lease doesn't expire in Redis before its local deadline.
    /// </summary>
    public static long ToMilliseconds(TimeSpan ttl) => (ttl.Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;

    /// <summary>Returns the time until which a lease is valid, if the command that set its TTL was sent at <paramref name="sent"/>.</summary>
    public static TimeSpan GetDeadline(TimeSpan sent, TimeSpan ttl) => sent + ttl - GetMargin(ttl);

    /// <summary>
    /// Returns when the next renewal is due: after a third of the TTL, which leaves almost two thirds of the TTL for retries. The time is
    /// rounded down to a multiple of 1/600 of the TTL, so that the renewals of many leases are due together and can be batched.
    /// </summary>
    public static TimeSpan GetRenewalTime(TimeSpan sent, TimeSpan ttl)
    {
        var due = sent + (ttl / 3);
        var bucketTicks = ttl.Ticks / RenewalBucketsPerTtl;
        return TimeSpan.FromTicks(due.Ticks - (due.Ticks % bucketTicks));
    }

    /// <summary>Returns the delay before a failed renewal is retried, which is 1/30 of the TTL and at most 1 s.</summary>
    public static TimeSpan GetRetryDelay(TimeSpan ttl)
    {
        var delay = ttl / 30;
        return delay > MaxRetryDelay ? MaxRetryDelay : delay;
    }
}
