using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>Creates session IDs and session exceptions. A session ID consists of 24 random hexadecimal digits.</summary>
internal static class SessionText
{
    private const int Digits = 24;

    public static string NewId() => RandomNumberGenerator.GetHexString(Digits, lowercase: true);

    /// <summary>
    /// Returns the suffix that is appended to the ID of each lease in the session. No other lease ID contains <c>@</c>. A session ID can end in the
    /// hexadecimal digit <c>e</c>, which is also the suffix of an election's lease ID. The two can't be confused, because <c>e</c> identifies an
    /// election only if it directly follows the sequence number in the lease ID.
    /// </summary>
    public static string GetLeaseIdSuffix(string id) => "@" + id;

    public static ObjectDisposedException CreateClosedException() => new(nameof(ILockSession), "The session is closed. Open a new one.");

    public static NotSupportedException CreateNotDetachableException(LockName name) =>
        new($"The lease on lock '{name}' belongs to a session, which is bound to its process, so it cannot be detached. Acquire the lock without a session.");

    /// <param name="name">The requested lock.</param>
    /// <param name="reason">The reason, as a clause that completes an error message.</param>
    /// <param name="innerException">The exception that revealed the loss, if there is one.</param>
    public static LockLostException CreateLostException(LockName name, string reason, Exception? innerException = null) =>
        new(name, $"Lock '{name}' cannot be acquired, because its session is lost: {reason}. Open a new session.", innerException);
}
