namespace RedisLocking.Waiting;

/// <summary>
/// Tells waiting processes that a lock was granted or freed. A lost message costs only time, because the next call finds
/// what it would have said.
/// </summary>
internal interface IWakeChannel
{
    /// <summary>How long a waiter may go without a call. It is short unless messages are known to arrive.</summary>
    TimeSpan LongestPause { get; }

    /// <summary>Whether the stay that is sent now must publish an <see cref="Echo"/>.</summary>
    bool WantsEcho(TimeSpan now);

    /// <summary>Registers a waiter. Call it before the id is sent to Redis, because the message may arrive before the answer.</summary>
    void Add(string leaseId, IWakeable waiting);

    void Remove(string leaseId);

    /// <summary>Called when an ask has found that this process is subscribed.</summary>
    void OnSubscribed();

    /// <summary>Called when an ask has found that this process is not subscribed.</summary>
    void OnNotSubscribed();
}
