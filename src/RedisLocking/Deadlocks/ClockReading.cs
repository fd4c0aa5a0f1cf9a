using System.Runtime.InteropServices;

namespace RedisLocking.Deadlocks;

/// <summary>Represents a reading of the Redis clock. It converts times from the provider's clock, with an error of at most one round trip.</summary>
/// <param name="ServerTime">The time that Redis returned.</param>
/// <param name="Sent">The time at which the call was sent, on the provider's clock.</param>
/// <param name="Received">The time at which the reply arrived, on the provider's clock.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ClockReading(TimeSpan ServerTime, TimeSpan Sent, TimeSpan Received)
{
    /// <summary>Returns the earliest time on the Redis clock that can correspond to the specified local time.</summary>
    public TimeSpan ToEarliestServerTime(TimeSpan local) => ServerTime + TruncateToMicroseconds(local - Received);

    /// <summary>Returns the latest time on the Redis clock that can correspond to the specified local time.</summary>
    public TimeSpan ToLatestServerTime(TimeSpan local) => ServerTime + TruncateToMicroseconds(local - Sent);

    // Reports contain whole microseconds, and a provider must compare the same values as the readers of its report.
    private static TimeSpan TruncateToMicroseconds(TimeSpan time) => TimeSpan.FromMicroseconds(time.Ticks / TimeSpan.TicksPerMicrosecond);
}
