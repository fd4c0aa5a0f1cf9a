using RedisLocking.Scripting;

namespace RedisLocking.Waiting;

/// <summary>Represents a waiter that is registered under a lease ID, and receives the pub/sub messages about the lock that it waits for.</summary>
internal interface IWakeable
{
    /// <summary>Gets the keys of the lock.</summary>
    LockKeys Keys { get; }

    /// <summary>
    /// Handles the message that Redis has handed the lock to a lease ID. Returns false if this waiter is neither waiting for nor holding the lock with
    /// that ID, in which case the caller must release the lock. Runs on the client's reader thread, so it must return quickly.
    /// </summary>
    bool OnHandoffMessage(in HandoffMessage handoff);

    /// <summary>
    /// Ensures that the waiter checks the lock within <paramref name="delay"/> if it's still waiting, because the lock might be free by then. Can run
    /// on the client's reader thread, so it must return quickly.
    /// </summary>
    void PollWithin(TimeSpan delay);
}
