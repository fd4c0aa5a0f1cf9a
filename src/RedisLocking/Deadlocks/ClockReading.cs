using System.Runtime.InteropServices;

namespace RedisLocking.Deadlocks;

/// <summary>A reading of Redis' clock. It translates times of the provider's clock, with an error of at most one round trip.</summary>
/// <param name="ServerTime">What Redis has answered.</param>
/// <param name="Sent">When the call was sent, on the provider's clock.</param>
/// <param name="Received">When the answer arrived, on the provider's clock.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ClockReading(TimeSpan ServerTime, TimeSpan Sent, TimeSpan Received)
{
    /// <summary>The earliest time that Redis' clock can have shown at this time of the provider.</summary>
    public TimeSpan Earliest(TimeSpan local) => ServerTime + Rounded(local - Received);

    /// <summary>The latest time that Redis' clock can have shown at this time of the provider.</summary>
    public TimeSpan Latest(TimeSpan local) => ServerTime + Rounded(local - Sent);

    // Reports have whole microseconds. A provider must compare the same times as the readers of its report.
    private static TimeSpan Rounded(TimeSpan time) => TimeSpan.FromMicroseconds(time.Ticks / TimeSpan.TicksPerMicrosecond);
}
