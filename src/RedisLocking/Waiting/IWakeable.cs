using RedisLocking.Scripting;

namespace RedisLocking.Waiting;

/// <summary>An object whose lease id is in the queue of a lock.</summary>
internal interface IWakeable
{
    /// <summary>The keys of the lock.</summary>
    LockKeys Keys { get; }

    /// <summary>The lock was granted. Returns false if nothing waits for it any more. Runs on the client's reader thread and must be short.</summary>
    bool OnGrantMessage(in Grant grant);

    /// <summary>The lock may be free after the pause. If the object still waits, it asks again by then. Runs on the client's reader thread and must be short.</summary>
    void AskWithin(TimeSpan pause);
}
