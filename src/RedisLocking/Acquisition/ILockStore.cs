using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Defines the operations that a coordinator needs from a Redis server or a quorum. The methods throw <see cref="StoreFailure"/>,
/// unless a reply has an unexpected format.
/// </summary>
internal interface ILockStore
{
    /// <summary>Gets the timeout of a call.</summary>
    TimeSpan OperationDeadline { get; }

    /// <summary>Gets whether the first attempt to connect has failed, and the store hasn't been connected since.</summary>
    bool WasNeverReachable { get; }

    /// <summary>Gets whether an acquisition remains valid if its reply is lost, so that the outcome can be queried by the lease ID.</summary>
    bool CanRecoverLostReplies { get; }

    /// <summary>Gets the queue for calls that acquire a free lock. The reply is a fencing token or the state of the lock.</summary>
    ICallQueue Acquires { get; }

    /// <summary>Gets the queue for calls that release a lease. The reply is 0 if Redis no longer had the lease.</summary>
    ICallQueue Releases { get; }

    /// <summary>Gets the queue for calls that renew a lease. The reply is 1, or 0 if Redis no longer has the lease.</summary>
    ICallQueue Renewals { get; }

    /// <summary>Gets the queue for keep-alive calls, whose reply is a <see cref="KeepAliveReply"/>. Null if the store has no waiter queues.</summary>
    ICallQueue? KeepAlives { get; }

    /// <summary>Sends an acquire call with a new lease ID, within the deadline of the lost call. Requires <see cref="CanRecoverLostReplies"/>.</summary>
    void RetryAcquire(BatchedCall call);

    /// <summary>Joins the queue of a lock, or polls the state of an ID that has already joined. Returns a failure instead of throwing it.</summary>
    Task<CallResult<AcquireReply>> PollAsync(PollRequest request);

    /// <summary>Extends a lease and reserves new tokens. For a semaphore, also reports which of <paramref name="otherIds"/> are still held.</summary>
    Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null);

    /// <summary>Removes an ID from the lock and its queue, regardless of its state. Returns true if the ID held the lock.</summary>
    Task<bool> LeaveAsync(LockKeys keys, string leaseId);

    /// <summary>Releases a lease, but leaves the lock held until the lease's MinHold elapses. Returns true if the lease held the lock.</summary>
    Task<bool> ReleaseWithMinHoldAsync(LockKeys keys, string leaseId, MinHoldEnd end);
}
