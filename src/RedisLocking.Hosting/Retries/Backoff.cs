using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Retries;

/// <summary>
/// Calculates an exponential backoff. The maximum delay is 1 second after the first failure, and doubles with each further failure, up
/// to 30 seconds. The actual delay is a random value between 50% and 100% of the maximum, so that instances that failed
/// together don't retry at the same time. A leadership that lasts at least 30 seconds resets the backoff.
/// </summary>
internal sealed class Backoff
{
    public static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    private TimeSpan _nextLimit = InitialDelay;

    public void ResetIfLeadershipWasStable(TimeSpan duration)
    {
        if (duration >= MaxDelay)
            _nextLimit = InitialDelay;
    }

    [SuppressMessage("Security", "CA5394", Justification = "The value is not a secret.")]
    public TimeSpan GetNextDelay()
    {
        var limit = _nextLimit;
        _nextLimit = limit * 2 < MaxDelay ? limit * 2 : MaxDelay;
        return limit * (0.5 + (Random.Shared.NextDouble() / 2));
    }
}
