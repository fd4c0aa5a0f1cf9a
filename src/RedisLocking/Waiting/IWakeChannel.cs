namespace RedisLocking.Waiting;

/// <summary>
/// Notifies the waiters in this process that a lock was handed to them or might be free. A lost message only causes a delay, because a waiter also
/// polls Redis, and the next reply contains the same information.
/// </summary>
internal interface IWakeChannel
{
    /// <summary>Gets the maximum interval between a waiter's calls to Redis. It's short unless pub/sub messages are known to arrive.</summary>
    TimeSpan MaxPollInterval { get; }

    /// <summary>
    /// Returns whether the call that a waiter is about to send to stay in the queue must also publish a test message (see <see cref="PubSubProbe"/>).
    /// </summary>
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
