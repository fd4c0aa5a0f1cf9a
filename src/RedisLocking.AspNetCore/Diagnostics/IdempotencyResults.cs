namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>Defines the values of the <c>redislocking.result</c> tag for requests to idempotent endpoints.</summary>
internal static class IdempotencyResults
{
    /// <summary>The endpoint ran.</summary>
    public const string Executed = "executed";

    /// <summary>The stored response was replayed.</summary>
    public const string Replayed = "replayed";

    /// <summary>Another request with the same key was still running.</summary>
    public const string Conflict = "conflict";

    /// <summary>The key was already used for a request with different content, or by another caller.</summary>
    public const string Reused = "reused";

    /// <summary>The request was already processed, but its response can't be replayed.</summary>
    public const string Gone = "gone";

    /// <summary>The request lost its lock while it ran, so its response was discarded.</summary>
    public const string Lost = "lost";

    /// <summary>The request was rejected because its key or its body is missing or invalid.</summary>
    public const string Invalid = "invalid";

    /// <summary>The request failed because the idempotency store or the database was unavailable, or the stored response couldn't be read.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>The endpoint ran without a check for duplicates, because the store was unavailable.</summary>
    public const string Proceeded = "proceeded";

    /// <summary>The client disconnected while it waited for another request.</summary>
    public const string Cancelled = "cancelled";
}
