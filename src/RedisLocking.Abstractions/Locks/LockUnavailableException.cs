namespace RedisLocking;

/// <summary>
/// The exception that is thrown when Redis doesn't respond or rejects a command, so it's unknown whether the lock is available. It's also
/// thrown if the name is held as a different lock type (<see cref="IsOtherKind"/>). If another caller simply holds the lock,
/// <see cref="LockConflictException"/> is thrown instead.
/// </summary>
public sealed class LockUnavailableException : LockException
{
    /// <summary>Initializes a new instance of the <see cref="LockUnavailableException"/> class.</summary>
    public LockUnavailableException(LockName name, string message, Exception? innerException = null)
        : base(name, message, innerException)
    {
    }

    /// <summary>
    /// Gets a value indicating whether the store reported that the name is held as a different lock type, for example as a mutex instead of
    /// a semaphore. This indicates an error in one of the applications, so retrying doesn't help.
    /// </summary>
    public bool IsOtherKind { get; init; }

    /// <summary>
    /// Gets a value indicating whether the application's database has failed instead of the lock store, in a fenced transaction or while it read or stored
    /// an idempotent response.
    /// </summary>
    public bool IsDatabaseFailure { get; init; }
}
