using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Retries;

/// <summary>
/// The pause after a failure. The first failure leads to a pause of 1 second, and each further failure doubles it, up
/// to 30 seconds. The actual pause is a random value between half of it and all of it, so that servers which failed
/// together do not all return at once. After a leadership of at least 30 seconds, the pause is 1 second again.
/// </summary>
internal sealed class Backoff
{
    public static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    private TimeSpan _next = Shortest;

    public void ReportLeadership(TimeSpan time)
    {
        if (time >= Longest)
            _next = Shortest;
    }

    [SuppressMessage("Security", "CA5394", Justification = "The value is not a secret.")]
    public TimeSpan Next()
    {
        var longest = _next;
        _next = longest * 2 < Longest ? longest * 2 : Longest;
        return longest * (0.5 + (Random.Shared.NextDouble() / 2));
    }
}
