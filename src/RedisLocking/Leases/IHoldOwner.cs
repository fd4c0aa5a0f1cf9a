using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>The owner of a <see cref="Hold"/>. It releases the hold, and is notified when the hold is lost.</summary>
internal interface IHoldOwner
{
    LeaseHost Host { get; }

    /// <summary>The kind of the lock in metrics.</summary>
    string Kind { get; }

    LockKeys Keys { get; }

    /// <summary>The hold of the session. When it ends, all holds of the session end. Null without a session.</summary>
    Hold? Session { get; }

    /// <summary>The queue for renewals.</summary>
    ICallQueue Renewals { get; }

    /// <summary>Sets the TTL, and makes <see cref="PinnedBy"/> true until the hold ends. Returns false if the hold no longer has the lock.</summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    Task<bool> PinAsync(Hold hold, TimeSpan ttl);

    /// <summary>A condition that is true in Redis exactly while the pinned hold lasts. Null if there is no such condition.</summary>
    Condition? PinnedBy(Hold hold);

    /// <summary>Turns a pinned hold into a detached lease.</summary>
    /// <exception cref="LockLostException">The hold no longer has the lock.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer. If the script may have run, the hold is lost.</exception>
    Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl);

    /// <summary>Passes the lock to the next waiter of this process, or else releases it in Redis.</summary>
    /// <param name="hold">The hold.</param>
    /// <param name="answer">Receives whether the lock was still held.</param>
    void Release(Hold hold, TaskCompletionSource<bool> answer);

    /// <summary>Forgets a hold that was released or replaced, and continues with the next caller. Further calls do nothing.</summary>
    void OnReleased(Hold hold);

    /// <summary>Called when the hold was lost. Runs on a timer or on the client's reader thread.</summary>
    void OnLost(Hold hold);
}
