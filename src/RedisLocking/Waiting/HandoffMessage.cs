using System.Globalization;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents the pub/sub message that notifies a waiting process that Redis has handed a lock to it. The format of version 1 is
/// <c>v1 token window id key</c>, separated by spaces, with the window in milliseconds. The key is last because it can contain spaces.
/// </summary>
/// <param name="Token">The fencing token of the new lease.</param>
/// <param name="HandoffWindow">How long the lock is reserved for the waiter.</param>
/// <param name="LeaseId">The lease ID with which the waiter joined the queue.</param>
/// <param name="LockKey">The key of the lock.</param>
internal readonly record struct HandoffMessage(FencingToken Token, TimeSpan HandoffWindow, string LeaseId, string LockKey)
{
    private const int FieldCount = 5;
    private const long MaxWindowMilliseconds = 60_000;

    /// <summary>Parses a message. Returns false for an unknown version, in which case the waiter finds the handoff when it next polls.</summary>
    public static bool TryParse(string? message, out HandoffMessage handoff)
    {
        handoff = default;
        if (message?.Split(' ', FieldCount) is not ["v1", var token, var window, var leaseId, var key])
            return false;
        if (!FencingToken.TryParse(token, CultureInfo.InvariantCulture, out var parsed))
            return false;
        if (!long.TryParse(window, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds) || milliseconds > MaxWindowMilliseconds)
            return false;

        handoff = new HandoffMessage(parsed, TimeSpan.FromMilliseconds(milliseconds), leaseId, key);
        return true;
    }
}
