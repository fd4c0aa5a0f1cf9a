using System.Globalization;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents the pub/sub message that reports a forced release. The format of version 2 is <c>v2 database token key</c>, separated by spaces. The
/// key is last because it can contain spaces. Version 1, <c>v1 token key</c>, doesn't specify the logical database. A version 1 message whose fencing
/// token has a leading zero is a copy of a version 2 message, published for processes that can parse only version 1.
/// </summary>
/// <param name="Database">The logical database, or null if the message doesn't specify it.</param>
/// <param name="Token">The fencing token of the forced release. All leases on the lock that have a smaller token are revoked.</param>
/// <param name="LockKey">The key of the lock.</param>
internal readonly record struct ForcedReleaseMessage(int? Database, FencingToken Token, string LockKey)
{
    private const int Version1FieldCount = 3;
    private const int Version2FieldCount = 4;

    /// <summary>
    /// Parses a message. Returns false for a version 1 copy, which is redundant, and for a message that is malformed or has an unknown version. A
    /// holder that misses a forced release this way detects the loss at its next renewal.
    /// </summary>
    public static bool TryParse(string? message, out ForcedReleaseMessage forced)
    {
        forced = default;
        if (message?.Split(' ', Version1FieldCount) is ["v1", var token, var key])
        {
            var isCopyOfVersion2 = token.StartsWith('0');
            return !isCopyOfVersion2 && TryCreate(database: null, token, key, out forced);
        }

        if (message?.Split(' ', Version2FieldCount) is not ["v2", var databaseText, var tokenText, var lockKey])
            return false;
        if (!int.TryParse(databaseText, NumberStyles.None, CultureInfo.InvariantCulture, out var database))
            return false;
        return TryCreate(database, tokenText, lockKey, out forced);
    }

    private static bool TryCreate(int? database, string token, string key, out ForcedReleaseMessage forced)
    {
        var isToken = FencingToken.TryParse(token, CultureInfo.InvariantCulture, out var parsed);
        forced = isToken ? new ForcedReleaseMessage(database, parsed, key) : default;
        return isToken;
    }
}
