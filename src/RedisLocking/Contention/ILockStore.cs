using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>The operations that a coordinator needs from Redis or a quorum. They throw <see cref="StoreFailure"/>, unless an answer has an unexpected form.</summary>
internal interface ILockStore
{
    /// <summary>The timeout of a call.</summary>
    TimeSpan OperationDeadline { get; }

    /// <summary>Whether there has ever been a connection.</summary>
    bool WasReached { get; }

    /// <summary>Whether an acquire that has run without an answer still has a valid lock, so that it can be asked for by its id.</summary>
    bool KeepsUnansweredGrants { get; }

    /// <summary>Takes free locks. Returns a token, or the state of the lock.</summary>
    ICallQueue Acquires { get; }

    /// <summary>Ends leases. Returns 0 if the lease had already ended.</summary>
    ICallQueue Releases { get; }

    /// <summary>Renews leases. Returns 1, or 0 if the lease has ended.</summary>
    ICallQueue Renewals { get; }

    /// <summary>Keeps places in their queues. Returns a <see cref="StayReply"/>. Null if the store has no queues.</summary>
    ICallQueue? Stays { get; }

    /// <summary>Joins the queue of a lock, at its end or in front, or asks again for its state.</summary>
    Task<AskReply> AskAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false);

    /// <summary>Extends a lease and reserves new tokens. For a semaphore, also reports which of <paramref name="otherIds"/> are still held.</summary>
    Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null);

    /// <summary>Removes an id from the lock and its queue, whatever its state. Returns true if it held the lock.</summary>
    Task<bool> LeaveAsync(LockKeys keys, string leaseId);

    /// <summary>Ends a lease now, and frees its lock when its MinHold ends. Returns true if it held the lock.</summary>
    Task<bool> LeaveAtAsync(LockKeys keys, string leaseId, MinHoldEnd end);
}
