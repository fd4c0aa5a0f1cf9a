using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>Represents the time at which the minimum hold time (<see cref="LeaseOptions.MinHold"/>) of a lease elapses.</summary>
/// <param name="Time">
/// For a regular lease, the end time on this process's clock. For a detached lease, which other processes can release, a duration that is measured
/// from the timestamp in <paramref name="Token"/>.
/// </param>
/// <param name="Token">
/// For a regular lease, 0. For a detached lease, its fencing token, which is also a timestamp in microseconds on the Redis clock. That timestamp is
/// no earlier than the acquisition.
/// </param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MinHoldEnd(TimeSpan Time, long Token = 0)
{
    /// <summary>Returns an upper bound of the remaining time, in milliseconds. For a detached lease, only Redis knows how much time has passed.</summary>
    public long GetMaxRemainingMilliseconds(TimeSpan now)
    {
        var isDetached = Token != 0;
        var remaining = isDetached ? Time : Time - now;
        return Math.Max(LeaseClock.ToMilliseconds(remaining), 0);
    }
}
