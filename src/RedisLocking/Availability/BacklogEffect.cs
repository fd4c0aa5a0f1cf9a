namespace RedisLocking.Availability;

/// <summary>Specifies whether the <see cref="Backlog"/>, rather than the server, is responsible if a call fails.</summary>
internal enum BacklogEffect
{
    /// <summary>The call waited only briefly or not at all, or the server was still unavailable when it stopped waiting.</summary>
    None,

    /// <summary>The server has recovered, but the call spent more than half of its time in the backlog.</summary>
    UsedUpTime,

    /// <summary>The call was removed before its deadline, because it was no longer needed.</summary>
    Dropped,
}
