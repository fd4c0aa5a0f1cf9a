using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>Creates session IDs, which consist of 24 random hexadecimal digits.</summary>
internal static class SessionIds
{
    private const int Digits = 24;

    public static string Create() => RandomNumberGenerator.GetHexString(Digits, lowercase: true);

    /// <summary>
    /// Returns the suffix that is appended to the ID of each lease in the session. No other lease ID contains <c>@</c>. A session ID can end in the
    /// hexadecimal digit <c>e</c>, which is also the suffix of an election's lease ID. The two can't be confused, because <c>e</c> identifies an
    /// election only if it directly follows the sequence number in the lease ID.
    /// </summary>
    public static string GetLeaseIdSuffix(string id) => "@" + id;
}
