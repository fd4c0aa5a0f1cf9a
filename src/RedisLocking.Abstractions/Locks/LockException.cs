namespace RedisLocking;

/// <summary>
/// Provides the base class for lock failures that aren't caused by incorrect use. Invalid arguments throw <see cref="ArgumentException"/>
/// instead.
/// </summary>
public abstract class LockException : Exception
{
    private protected LockException(LockName name, string message, Exception? innerException)
        : base(message, innerException)
    {
        ArgumentNullException.ThrowIfNull(name);
        Name = name;
    }

    /// <summary>Gets the name of the lock.</summary>
    public LockName Name { get; }
}
