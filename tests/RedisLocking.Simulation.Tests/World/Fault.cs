namespace RedisLocking.Simulation.Tests.World;

/// <summary>Specifies a failure that a run can inject.</summary>
internal enum Fault
{
    /// <summary>A call fails immediately without being sent.</summary>
    NotSent,

    /// <summary>A call, reply, or message never arrives.</summary>
    Lost,

    /// <summary>A call, reply, or message arrives late, possibly after its deadline.</summary>
    Late,

    /// <summary>A message arrives only when its process sends a release, so that the two cross.</summary>
    LateMessage,

    /// <summary>An idempotent call arrives twice.</summary>
    Duplicate,

    /// <summary>A call fails early because its connection breaks. The call might still run.</summary>
    BrokenConnection,

    /// <summary>All packets between a process and one or all of the servers are lost for a while.</summary>
    Outage,

    /// <summary>A process is paused for a while.</summary>
    Pause,

    /// <summary>A process exits without releasing its locks.</summary>
    Crash,

    /// <summary>A provider is disposed while it is in use.</summary>
    Close,

    /// <summary>A process loses its subscription.</summary>
    Unsubscribed,

    /// <summary>Redis deletes the key of a lock or of its queue.</summary>
    Eviction,

    /// <summary>A replica that lacks the latest writes takes over. A quorum server restarts from an old snapshot.</summary>
    Failover,

    /// <summary>Redis deletes all keys.</summary>
    Flush,

    /// <summary>Redis is at its <c>maxmemory</c> limit for a while.</summary>
    FullMemory,
}
