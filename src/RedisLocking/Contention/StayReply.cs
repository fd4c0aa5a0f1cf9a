namespace RedisLocking.Contention;

/// <summary>The answer of <c>stay.lua</c> for a place that waits on.</summary>
/// <param name="HolderLeft">The remaining TTL of the first lease that must end.</param>
/// <param name="WillBeTold">Whether the next hand-off sends this process a message.</param>
/// <param name="IsSubscribed">Whether the server knows of this process' subscription.</param>
internal readonly record struct StayReply(TimeSpan HolderLeft, bool WillBeTold, bool IsSubscribed)
{
    private const long NoEnd = (1 << 28) - 1;

    /// <summary>Whether <see cref="HolderLeft"/> is a real time. A key can be made persistent by hand.</summary>
    public bool HasEnd => HolderLeft.TotalMilliseconds < NoEnd;

    /// <summary>Returns null if the process must ask.</summary>
    public static StayReply? From(long reply) => reply > 0 ? new StayReply(TimeSpan.FromMilliseconds(reply >> 2), (reply & 2) != 0, (reply & 1) != 0) : null;
}
