using RedisLocking.Scripting;

namespace RedisLocking.Waiting;

/// <summary>Represents an object that waits in the queue of a lock with a lease ID.</summary>
internal interface IWakeable
{
    /// <summary>Gets the keys of the lock.</summary>
    LockKeys Keys { get; }

    /// <summary>
    /// Handles a handoff message. Returns false if the object neither waits nor holds the lock with that ID, in which case the lock must be released.
    /// Runs on the client's reader thread, so it must return quickly.
    /// </summary>
    bool OnHandoffMessage(in HandoffMessage handoff);

    /// <summary>
    /// Ensures that the object checks the lock within <paramref name="delay"/> if it's still waiting, because the lock might be free by then. Runs on
    /// the client's reader thread, so it must return quickly.
    /// </summary>
    void PollWithin(TimeSpan delay);
}
