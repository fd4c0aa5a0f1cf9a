namespace RedisLocking;

/// <summary>
/// The exception that is thrown when a lease is lost before its holder releases it, or when a database rejects its fencing token. The
/// protected work might have overlapped with the work of another holder. <c>RunAsync</c> throws this exception even if the work has
/// finished, so check the result before you retry.
/// </summary>
public sealed class LockLostException : LockException
{
    /// <summary>Initializes a new instance of the <see cref="LockLostException"/> class.</summary>
    public LockLostException(LockName name, string message, Exception? innerException = null)
        : base(name, message, innerException)
    {
    }
}
