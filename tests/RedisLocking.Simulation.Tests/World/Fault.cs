namespace RedisLocking.Simulation.Tests.World;

internal enum Fault
{
    /// <summary>A call fails at once, and is not sent.</summary>
    Refused,

    /// <summary>A call, an answer or a message never arrives.</summary>
    Lost,

    /// <summary>It arrives late, possibly after its deadline.</summary>
    Late,

    /// <summary>A message arrives only when its process sends a release, so that the two cross.</summary>
    LateMessage,

    /// <summary>A call that may be repeated arrives twice.</summary>
    Repeated,

    /// <summary>A call fails early because its connection breaks, whether it runs or not.</summary>
    Cut,

    /// <summary>For a while, no packet reaches or leaves a process.</summary>
    Outage,

    /// <summary>For a while, a process does nothing.</summary>
    Pause,

    Crash,

    /// <summary>A provider is disposed while it is in use.</summary>
    Close,

    /// <summary>A process loses its subscription.</summary>
    Unsubscribed,

    /// <summary>Redis deletes the key of a lock or of its queue.</summary>
    Eviction,

    /// <summary>A replica takes over that lacks the last writes. A server of a quorum restarts from an old snapshot.</summary>
    Failover,

    /// <summary>Redis deletes all keys.</summary>
    Flush,

    /// <summary>For a while, Redis is at its <c>maxmemory</c>.</summary>
    FullMemory,
}
