namespace RedisLocking;

/// <summary>Another caller holds the lock, or held it for the whole time that this caller was willing to wait.</summary>
public class LockConflictException : LockException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="waited">How long the caller waited.</param>
    /// <param name="retryAfter">See <see cref="RetryAfter"/>.</param>
    public LockConflictException(LockName name, TimeSpan waited, TimeSpan? retryAfter = null)
        : base(name, waited > TimeSpan.Zero ? $"Lock '{name}' is held by somebody else; waited {waited.TotalSeconds:0.###} s for it." : $"Lock '{name}' is held by somebody else.", null)
        => RetryAfter = retryAfter;

    private protected LockConflictException(string message, LockName name, TimeSpan? retryAfter = null)
        : base(name, message, null)
        => RetryAfter = retryAfter;

    /// <summary>When to try again: after 1 second, or sooner if the holder's lease must end sooner. Null if there is no hint.</summary>
    public TimeSpan? RetryAfter { get; }
}
