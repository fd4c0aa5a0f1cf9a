namespace RedisLocking.Waiting;

/// <summary>
/// Notifies waiting processes that a lock was handed off or freed. A lost message only causes a delay, because the waiter's next
/// call returns the same information.
/// </summary>
internal interface IWakeChannel
{
    /// <summary>Gets the maximum interval between a waiter's calls. It's short unless messages are known to arrive.</summary>
    TimeSpan MaxPollInterval { get; }

    /// <summary>Returns whether the keep-alive that is about to be sent must publish a probe (<see cref="PubSubProbe"/>).</summary>
    bool TryBeginProbe(TimeSpan now);

    /// <summary>Registers a waiter. Call this method before the ID is sent to Redis, because a message can arrive before the reply.</summary>
    void Add(string leaseId, IWakeable waiting);

    /// <summary>Unregisters a waiter. Does nothing if the ID isn't registered.</summary>
    void Remove(string leaseId);

    /// <summary>Called when a reply indicates that this process is subscribed.</summary>
    void OnSubscribed();

    /// <summary>Called when a reply indicates that this process isn't subscribed.</summary>
    void OnNotSubscribed();
}
