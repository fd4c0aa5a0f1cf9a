using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>When the <see cref="LeaseOptions.MinHold"/> of a lease ends.</summary>
/// <param name="Time">Without a token, the end on this process's clock. With one, the time from the token to the end.</param>
/// <param name="Token">The token of a detached lease, which is the time of its grant on Redis' clock, or later. 0 for other leases.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MinHoldEnd(TimeSpan Time, long Token = 0)
{
    /// <summary>The longest time that can be left, in milliseconds. With a token, only Redis knows how much of it has passed.</summary>
    public long MostLeftAt(TimeSpan now) => Math.Max(LeaseClock.Milliseconds(Token == 0 ? Time - now : Time), 0);
}
