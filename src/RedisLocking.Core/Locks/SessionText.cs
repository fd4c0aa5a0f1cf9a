using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>The id of a session: 24 random hexadecimal digits. The ids of its leases end with <c>@</c> and this id.</summary>
internal static class SessionText
{
    private const int Digits = 24;

    public static string NewId() => RandomNumberGenerator.GetHexString(Digits, lowercase: true);

    /// <summary>
    /// The end of the ids of a session's leases. No other id contains <c>@</c>. The letter of an election, <c>e</c>, is
    /// also a hexadecimal digit, but marks an election only directly after the sequence.
    /// </summary>
    public static string Suffix(string id) => "@" + id;

    public static ObjectDisposedException Closed() => new(nameof(ILockSession), "The session is closed. Open a new one.");

    public static NotSupportedException NotDetachable(LockName name) =>
        new($"The lease of lock '{name}' belongs to a session, which ends with its process, so it cannot be detached. Take the lock without a session.");

    /// <param name="name">The requested lock.</param>
    /// <param name="why">The reason, as the end of a sentence.</param>
    /// <param name="innerException">The exception that revealed the loss, if there is one.</param>
    public static LockLostException Lost(LockName name, string why, Exception? innerException = null) =>
        new(name, $"Lock '{name}' cannot be acquired, because its session is lost: {why}. Open a new session.", innerException);
}
