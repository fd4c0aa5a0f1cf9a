using System.Globalization;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents the pub/sub message that reports a forced release. The format of version 2 is <c>v2 database token key</c>, separated by spaces. The
/// key is last because it can contain spaces.
/// </summary>
/// <param name="Database">The logical database.</param>
/// <param name="Token">The fencing token of the forced release. All leases on the lock that have a smaller token are revoked.</param>
/// <param name="LockKey">The key of the lock.</param>
internal readonly record struct ForcedReleaseMessage(int Database, FencingToken Token, string LockKey)
{
    private const int FieldCount = 4;

    /// <summary>
    /// Parses a message. Returns false for a message that is malformed or has another version. A holder that misses a forced release this way
    /// detects the loss at its next renewal.
    /// </summary>
    public static bool TryParse(string? message, out ForcedReleaseMessage forced)
    {
        forced = default;
        if (message?.Split(' ', FieldCount) is not ["v2", var databaseText, var tokenText, var lockKey])
            return false;
        if (!int.TryParse(databaseText, NumberStyles.None, CultureInfo.InvariantCulture, out var database))
            return false;
        if (!FencingToken.TryParse(tokenText, CultureInfo.InvariantCulture, out var token))
            return false;

        forced = new ForcedReleaseMessage(database, token, lockKey);
        return true;
    }
}
