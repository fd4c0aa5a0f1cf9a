using System.Globalization;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents a handoff message. The format of version 1 is <c>v1 token window id key</c>, separated by spaces. The key is last
/// because it can contain spaces.
/// </summary>
internal readonly record struct Grant(FencingToken Token, TimeSpan Claim, string LeaseId, string LockKey)
{
    private const int Parts = 5;
    private const long LongestClaim = 60_000;

    /// <summary>Parses a message. Returns false for an unknown version, in which case the waiter finds the handoff when it next polls.</summary>
    public static bool TryParse(string? message, out Grant grant)
    {
        grant = default;
        if (message?.Split(' ', Parts) is not ["v1", var token, var claim, var leaseId, var key]
            || !FencingToken.TryParse(token, CultureInfo.InvariantCulture, out var parsed)
            || !long.TryParse(claim, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            || milliseconds > LongestClaim)
        {
            return false;
        }

        grant = new Grant(parsed, TimeSpan.FromMilliseconds(milliseconds), leaseId, key);
        return true;
    }
}
