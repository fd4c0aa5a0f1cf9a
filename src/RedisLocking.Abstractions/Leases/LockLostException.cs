namespace RedisLocking;

/// <summary>
/// The lease ended before its holder released it, or a database refused its fencing token. <c>RunAsync</c> throws this even after the work has
/// finished, so check before you repeat the work. The protected work may have overlapped with another holder's work.
/// </summary>
public sealed class LockLostException : LockException
{
    /// <summary>Creates the exception.</summary>
    public LockLostException(LockName name, string message, Exception? innerException = null)
        : base(name, message, innerException)
    {
    }
}
