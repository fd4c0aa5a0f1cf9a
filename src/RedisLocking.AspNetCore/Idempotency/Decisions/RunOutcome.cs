namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Specifies the result of an attempt to store a response.</summary>
internal enum StoreReply : byte
{
    /// <summary>No attempt was made, because there's no final response.</summary>
    NotAttempted,
    Stored,

    /// <summary>A newer request with the same key has started, and its response takes precedence.</summary>
    Rejected,

    /// <summary>The store is unavailable. The endpoint has done its work, so the client still receives the response.</summary>
    Failed,
}

/// <summary>Describes the outcome of the first request with an idempotency key.</summary>
/// <param name="Response">
/// The response, or null if it was suppressed, the lock was lost before a commit, or the request was aborted. It has no body if it was forwarded or
/// truncated.
/// </param>
/// <param name="StoreReply">The result of the attempt to store the response.</param>
internal readonly record struct RunOutcome(StoredResponse? Response, StoreReply StoreReply)
{
    /// <summary>Gets a value indicating whether the request's lock was lost.</summary>
    public required bool IsLost { get; init; }

    /// <summary>Gets a value indicating whether the application aborted the request.</summary>
    public required bool IsAborted { get; init; }

    /// <summary>Gets a value indicating whether <see cref="RunLifetime"/>, rather than inner middleware, canceled the endpoint.</summary>
    public required bool IsStopped { get; init; }

    /// <summary>Gets a value indicating whether part of the response has been forwarded to the client.</summary>
    public required bool IsForwarded { get; init; }

    /// <summary>Gets a value indicating whether the idempotency middleware directly wraps the endpoint.</summary>
    public required bool IsInnermost { get; init; }
}
