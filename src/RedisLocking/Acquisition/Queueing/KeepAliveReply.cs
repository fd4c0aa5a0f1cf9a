namespace RedisLocking.Acquisition;

/// <summary>Represents the reply of <c>stay.lua</c> for a queue entry that is still waiting.</summary>
/// <param name="HolderTtl">The remaining TTL of the first lease that blocks the entry.</param>
/// <param name="WillBeNotified">Whether the next handoff sends a message to this process.</param>
/// <param name="IsSubscribed">Whether the server has this process's subscription.</param>
internal readonly record struct KeepAliveReply(TimeSpan HolderTtl, bool WillBeNotified, bool IsSubscribed)
{
    // The two lowest bits of a reply are flags, and the remaining bits are the holder's TTL in milliseconds.
    private const long SubscribedFlag = 1;
    private const long NotifiedFlag = 2;
    private const int FlagBits = 2;

    // The TTL that the script reports for a key that doesn't expire.
    private const long NoExpiration = (1 << 28) - 1;

    /// <summary>Gets whether <see cref="HolderTtl"/> is an actual TTL. It isn't if the key was made persistent manually.</summary>
    public bool HasExpiration => HolderTtl.TotalMilliseconds < NoExpiration;

    /// <summary>Parses a reply. Returns null if the coordinator must poll.</summary>
    public static KeepAliveReply? From(long reply)
    {
        if (reply <= 0)
            return null;

        var holderTtl = TimeSpan.FromMilliseconds(reply >> FlagBits);
        return new KeepAliveReply(holderTtl, WillBeNotified: (reply & NotifiedFlag) != 0, IsSubscribed: (reply & SubscribedFlag) != 0);
    }
}
