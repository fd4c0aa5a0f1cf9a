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
/// <param name="Response">The response, or null if the endpoint was canceled or its response was suppressed.</param>
/// <param name="StoreReply">The result of the attempt to store the response.</param>
internal readonly record struct RunOutcome(StoredResponse? Response, StoreReply StoreReply)
{
    /// <inheritdoc cref="RunLifetime.IsLost"/>
    public required bool IsLost { get; init; }

    /// <inheritdoc cref="RunLifetime.IsAborted"/>
    public required bool IsAborted { get; init; }

    /// <inheritdoc cref="RunLifetime.IsStopped"/>
    public required bool IsStopped { get; init; }

    /// <inheritdoc cref="CapturedResponse.IsForwarded"/>
    public required bool IsForwarded { get; init; }

    /// <inheritdoc cref="IdempotencyMiddleware.IsInnermost"/>
    public required bool IsInnermost { get; init; }

    /// <summary>Gets a value indicating whether a fenced message committed during the request.</summary>
    public required bool HasMessageCommitted { get; init; }
}
