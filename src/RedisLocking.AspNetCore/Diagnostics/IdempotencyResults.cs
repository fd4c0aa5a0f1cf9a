namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>What happened to a request to an idempotent endpoint: the values of the tag <c>redislocking.result</c>.</summary>
internal static class IdempotencyResults
{
    /// <summary>The endpoint ran.</summary>
    public const string Executed = "executed";

    /// <summary>The client got the stored answer.</summary>
    public const string Replayed = "replayed";

    /// <summary>Another request with the key was running.</summary>
    public const string Conflict = "conflict";

    /// <summary>The key belongs to a request with another content.</summary>
    public const string Reused = "reused";

    /// <summary>The request does not run again, but its first answer cannot be replayed.</summary>
    public const string Gone = "gone";

    /// <summary>The request lost its lock while it ran, so its answer does not count.</summary>
    public const string Lost = "lost";

    public const string Invalid = "invalid";

    public const string Unavailable = "unavailable";

    /// <summary>The endpoint ran without a record, because the store was down.</summary>
    public const string Proceeded = "proceeded";

    /// <summary>The client hung up while it waited for another request.</summary>
    public const string Cancelled = "cancelled";
}
