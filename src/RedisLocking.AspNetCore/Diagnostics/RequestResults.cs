namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>The results of requests to locked endpoints: the values of the tag <c>redislocking.result</c>.</summary>
internal static class RequestResults
{
    public const string Granted = "granted";
    public const string Conflict = "conflict";
    public const string Unavailable = "unavailable";
    public const string Invalid = "invalid";

    /// <summary>Processed without the lock, because the store was down.</summary>
    public const string Proceeded = "proceeded";

    /// <summary>Processed without at least one of its locks, because a placeholder had no value.</summary>
    public const string NoValue = "no_value";

    /// <summary>The client closed the connection while the request waited.</summary>
    public const string Cancelled = "cancelled";
}
