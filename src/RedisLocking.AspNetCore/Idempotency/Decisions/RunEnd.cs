namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>What became of the attempt to store an answer.</summary>
internal enum StoreReply : byte
{
    /// <summary>There is no final answer.</summary>
    NotAsked,
    Stored,

    /// <summary>A later request with the key has begun, whose answer counts.</summary>
    Refused,

    /// <summary>The store did not answer. The endpoint has done its work, so its client gets the answer.</summary>
    Failed,
}

/// <summary>The facts at the end of the first request of a key.</summary>
/// <param name="Answer">Null if the endpoint was stopped or held back.</param>
/// <param name="Reply">What the store said.</param>
internal readonly record struct RunEnd(KeptAnswer? Answer, StoreReply Reply)
{
    /// <inheritdoc cref="RunLifetime.IsLost"/>
    public required bool IsLost { get; init; }

    /// <inheritdoc cref="RunLifetime.IsAborted"/>
    public required bool IsAborted { get; init; }

    /// <inheritdoc cref="RunLifetime.IsStopped"/>
    public required bool IsStopped { get; init; }

    /// <inheritdoc cref="CapturedResponse.IsPassedOn"/>
    public required bool IsPassedOn { get; init; }

    /// <inheritdoc cref="IdempotencyMiddleware.IsInnermost"/>
    public required bool IsInnermost { get; init; }

    /// <summary>Whether a fenced message has committed during the request.</summary>
    public required bool HasMessageCommitted { get; init; }
}
