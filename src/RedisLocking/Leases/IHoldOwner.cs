using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>Represents the owner of a <see cref="Hold"/>, which releases the entry and is notified when it's lost.</summary>
internal interface IHoldOwner
{
    LeaseHost Host { get; }

    /// <summary>Gets the lock type, as it's reported in metrics.</summary>
    string Kind { get; }

    LockKeys Keys { get; }

    /// <summary>
    /// Gets the lock entry of the session, or null if there's no session. When that entry is released or lost, all entries in the session are too.
    /// </summary>
    Hold? Session { get; }

    /// <summary>Gets the queue that sends renewals.</summary>
    ICallQueue Renewals { get; }

    /// <summary>
    /// Sets the TTL, and makes the condition from <see cref="PinnedBy"/> true for the rest of the entry's lifetime. Returns false
    /// if the entry no longer holds the lock.
    /// </summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    Task<bool> PinAsync(Hold hold, TimeSpan ttl);

    /// <summary>
    /// Returns a transaction condition that is true exactly as long as Redis has the pinned entry, or null if the lock type has no such condition.
    /// </summary>
    Condition? PinnedBy(Hold hold);

    /// <summary>Converts a pinned entry to a detached lease.</summary>
    /// <exception cref="LockLostException">The entry no longer holds the lock.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the script might have run, the entry is lost.</exception>
    Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl);

    /// <summary>Passes the lock to the next waiter in this process if possible, and otherwise releases it in Redis.</summary>
    /// <param name="hold">The entry to release.</param>
    /// <param name="answer">Receives whether the lock was still held.</param>
    void Release(Hold hold, TaskCompletionSource<bool> answer);

    /// <summary>Removes an entry that was released or replaced, and continues with the next caller. Subsequent calls have no effect.</summary>
    void OnReleased(Hold hold);

    /// <summary>Called when the entry is lost. Runs on a timer thread or on the client's reader thread.</summary>
    void OnLost(Hold hold);
}
