namespace RedisLocking.Contention;

/// <summary>Represents the reply of <c>stay.lua</c> for a queue entry that is still waiting.</summary>
/// <param name="HolderTtl">The remaining TTL of the first lease that blocks the entry.</param>
/// <param name="WillBeNotified">Whether the next handoff sends a message to this process.</param>
/// <param name="IsSubscribed">Whether the server has this process's subscription.</param>
internal readonly record struct KeepAliveReply(TimeSpan HolderTtl, bool WillBeNotified, bool IsSubscribed)
{
    private const long NoExpiration = (1 << 28) - 1;

    /// <summary>Gets whether <see cref="HolderTtl"/> is an actual TTL. It isn't if the key was made persistent manually.</summary>
    public bool HasExpiration => HolderTtl.TotalMilliseconds < NoExpiration;

    /// <summary>Parses a reply. Returns null if the coordinator must poll.</summary>
    public static KeepAliveReply? From(long reply) =>
        reply > 0 ? new KeepAliveReply(TimeSpan.FromMilliseconds(reply >> 2), WillBeNotified: (reply & 2) != 0, IsSubscribed: (reply & 1) != 0) : null;
}
