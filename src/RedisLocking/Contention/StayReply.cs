namespace RedisLocking.Contention;

/// <summary>Represents the reply of <c>stay.lua</c> for a queue entry that is still waiting.</summary>
/// <param name="HolderLeft">The remaining TTL of the first lease that blocks the entry.</param>
/// <param name="WillBeTold">Whether the next handoff sends a message to this process.</param>
/// <param name="IsSubscribed">Whether the server has this process's subscription.</param>
internal readonly record struct StayReply(TimeSpan HolderLeft, bool WillBeTold, bool IsSubscribed)
{
    private const long NoEnd = (1 << 28) - 1;

    /// <summary>Gets whether <see cref="HolderLeft"/> is an actual TTL. It isn't if the key was made persistent manually.</summary>
    public bool HasEnd => HolderLeft.TotalMilliseconds < NoEnd;

    /// <summary>Parses a reply. Returns null if the coordinator must poll.</summary>
    public static StayReply? From(long reply) =>
        reply > 0 ? new StayReply(TimeSpan.FromMilliseconds(reply >> 2), WillBeTold: (reply & 2) != 0, IsSubscribed: (reply & 1) != 0) : null;
}
