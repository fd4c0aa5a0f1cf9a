namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>Defines the values of the <c>redislocking.result</c> tag for requests to locked endpoints.</summary>
internal static class RequestResults
{
    /// <summary>The request acquired its lock.</summary>
    public const string Granted = "granted";

    /// <summary>The request was rejected because another caller held the lock.</summary>
    public const string Conflict = "conflict";

    /// <summary>The request was rejected because the lock store was unavailable.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>The request was rejected because its lock name couldn't be determined.</summary>
    public const string Invalid = "invalid";

    /// <summary>The request ran without the lock, because the lock store was unavailable.</summary>
    public const string Proceeded = "proceeded";

    /// <summary>The request ran without at least one of its locks, because a placeholder had no value.</summary>
    public const string NoValue = "no_value";

    /// <summary>The client disconnected while the request was waiting for its lock.</summary>
    public const string Cancelled = "cancelled";
}
