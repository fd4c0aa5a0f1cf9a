namespace RedisLocking;

/// <summary>
/// Redis did not answer or refused the call, so it is unknown whether the lock is free. It is also thrown if the name is held as another kind
/// of lock (<see cref="IsOtherKind"/>). A lock that is only busy gives a <see cref="LockConflictException"/> instead.
/// </summary>
public sealed class LockUnavailableException : LockException
{
    /// <summary>Creates the exception.</summary>
    public LockUnavailableException(LockName name, string message, Exception? innerException = null)
        : base(name, message, innerException)
    {
    }

    /// <summary>
    /// Whether the store has answered that the name is held as another kind of lock, for example as a mutex instead of a
    /// semaphore. This is a mistake in one of the programs, so trying again does not help.
    /// </summary>
    public bool IsOtherKind { get; init; }
}
