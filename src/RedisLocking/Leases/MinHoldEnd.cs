using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>Represents the time at which the <see cref="LeaseOptions.MinHold"/> of a lease elapses.</summary>
/// <param name="Time">
/// If <paramref name="Token"/> is 0, the end time on this process's clock. Otherwise, the duration from the token's timestamp to the end.
/// </param>
/// <param name="Token">
/// The fencing token of a detached lease, which is no earlier than the time of its acquisition on the Redis clock. 0 for other leases.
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
