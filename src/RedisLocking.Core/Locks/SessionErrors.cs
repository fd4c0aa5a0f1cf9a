namespace RedisLocking.Core.Locks;

/// <summary>Creates the exceptions that the sessions of all providers throw.</summary>
internal static class SessionErrors
{
    public static ObjectDisposedException CreateClosedException() => new(nameof(ILockSession), "The session is closed. Open a new one.");

    public static NotSupportedException CreateNotDetachableException(LockName name) =>
        new($"The lease on lock '{name}' belongs to a session, which is bound to its process, so it cannot be detached. Acquire the lock without a session.");

    /// <param name="name">The requested lock.</param>
    /// <param name="reason">The reason, as a clause that completes an error message.</param>
    /// <param name="innerException">The exception that revealed the loss, if there is one.</param>
    public static LockLostException CreateLostException(LockName name, string reason, Exception? innerException = null) =>
        new(name, $"Lock '{name}' cannot be acquired, because its session is lost: {reason}. Open a new session.", innerException);
}
