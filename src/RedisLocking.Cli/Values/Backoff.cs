namespace RedisLocking.Cli.Values;

/// <summary>Calculates exponential retry delays. The jitter prevents processes that failed together from retrying together.</summary>
internal sealed class Backoff(TimeSpan maxDelay)
{
    private TimeSpan _limit = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns a random delay between half of <paramref name="limit"/> and <paramref name="limit"/>.</summary>
    public static TimeSpan Jitter(TimeSpan limit) => limit * (1 + Random.Shared.NextDouble()) / 2;

    /// <summary>Returns the next delay, which is at least <paramref name="retryAfter"/>.</summary>
    public TimeSpan NextDelay(TimeSpan retryAfter = default)
    {
        var delay = Jitter(_limit);
        _limit = Durations.Min(2 * _limit, maxDelay);

        // All clients receive the same Retry-After value, so it needs jitter too.
        var requestedDelay = retryAfter * (1 + (Random.Shared.NextDouble() / 4));
        return Durations.Max(delay, requestedDelay);
    }
}
