using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>Represents the owner of a <see cref="LockEntry"/>, which releases the entry and is notified when it's lost.</summary>
internal interface ILockEntryOwner
{
    LeaseHost Host { get; }

    /// <summary>Gets the lock type, as it's reported in metrics.</summary>
    string Kind { get; }

    LockKeys Keys { get; }

    /// <summary>
    /// Gets the lock entry of the session, or null if there's no session. When that entry is released or lost, all entries in the session are too.
    /// </summary>
    LockEntry? Session { get; }

    /// <summary>Gets the queue that sends renewals.</summary>
    ICallQueue Renewals { get; }

    /// <summary>
    /// Pins the entry so that a Redis transaction can depend on it: sets its TTL, and makes the condition from <see cref="GetPinCondition"/> true for
    /// the rest of the entry's lifetime. Returns false if the entry no longer holds the lock.
    /// </summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    Task<bool> PinAsync(LockEntry entry, TimeSpan ttl);

    /// <summary>
    /// Returns a transaction condition that is true exactly as long as Redis has the pinned entry, or null if the lock type has no such condition.
    /// </summary>
    Condition? GetPinCondition(LockEntry entry);

    /// <summary>Converts a pinned entry to a detached lease.</summary>
    /// <exception cref="LockLostException">The entry no longer holds the lock.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the script might have run, the entry is lost.</exception>
    Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl);

    /// <summary>Passes the lock to the next waiter in this process if possible, and otherwise releases it in Redis.</summary>
    /// <param name="entry">The entry to release.</param>
    /// <param name="result">Receives whether the lock was still held.</param>
    void Release(LockEntry entry, TaskCompletionSource<bool> result);

    /// <summary>Removes an entry that was released or replaced, and continues with the next caller. Subsequent calls have no effect.</summary>
    void OnReleased(LockEntry entry);

    /// <summary>Called when the entry is lost. Runs on a timer thread or on the client's reader thread.</summary>
    void OnLost(LockEntry entry);
}
