using RedisLocking.Leases;

namespace RedisLocking.Waiting;

/// <summary>Defines the timing constants of the queue protocol. They must be the same in all processes that share a Redis server.</summary>
internal static class WaitTimes
{
    // A keep-alive is a call that keeps a waiter in its queue. The maximum interval between keep-alives is the base value plus one millisecond for
    // each waiter in the process, up to the maximum extra time.
    private const int BaseKeepAliveMilliseconds = 5000;
    private const int MaxExtraKeepAliveMilliseconds = 10_000;

    /// <summary>How long a lock stays reserved after Redis hands it to a waiter. The waiter must accept it within this time by setting the full TTL.</summary>
    public static readonly TimeSpan HandoffWindow = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The interval at which a waiter polls while it can't rely on messages. It's a quarter of the handoff window, so that one late
    /// reply doesn't cause a missed handoff.
    /// </summary>
    public static readonly TimeSpan PollInterval = HandoffWindow / 4;

    /// <summary>How long a queue remains in Redis after its last poll or keep-alive, if all waiting processes are gone.</summary>
    public static readonly TimeSpan QueueTtl = TimeSpan.FromSeconds(30);

    /// <summary>How long a process that has just released a lock on a quorum lets other processes try first.</summary>
    public static readonly TimeSpan QuorumYieldTime = TimeSpan.FromMilliseconds(6);

    /// <summary>Returns how long a provider's scripts reserve a lock for a waiter. That's <see cref="HandoffWindow"/>, except in tests.</summary>
    public static TimeSpan GetHandoffWindow(LeaseHost host) => host.HandoffWindowOverride ?? HandoffWindow;

    /// <summary>
    /// Returns the maximum interval between keep-alives while messages are known to arrive. A waiter is delayed by this long only if the lock's key
    /// is deleted or a connection silently fails. The interval grows with the number of waiters in the process, up to half of <see cref="QueueTtl"/>.
    /// </summary>
    public static TimeSpan GetMaxPollInterval(int waiters) =>
        TimeSpan.FromMilliseconds(BaseKeepAliveMilliseconds + Math.Min(waiters, MaxExtraKeepAliveMilliseconds));
}
