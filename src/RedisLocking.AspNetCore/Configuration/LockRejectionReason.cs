namespace RedisLocking;

/// <summary>Specifies why a request was rejected.</summary>
public enum LockRejectionReason
{
    /// <summary>Another caller held the lock for the entire wait time.</summary>
    Conflict,

    /// <summary>The lock store is unavailable, or the lease was lost. The current holder of the lock is unknown.</summary>
    Unavailable,

    /// <summary>The lock name can't be determined, because a request value is missing or invalid, or the body can't be read.</summary>
    InvalidRequest,

    /// <summary>The <c>Idempotency-Key</c> of the request is missing or invalid.</summary>
    InvalidKey,

    /// <summary>The same caller has already used the <c>Idempotency-Key</c> for a different request.</summary>
    KeyReused,

    /// <summary>
    /// A previous request with this <c>Idempotency-Key</c> was processed, but its response can't be replayed, for example because it was too large,
    /// streamed, or truncated.
    /// </summary>
    AnswerGone,

    /// <summary>
    /// A previous request with this <c>Idempotency-Key</c> might have had an effect, but has no stored response.
    /// <see cref="IdempotencyPolicy.AtMostOnce"/> prevents it from running again.
    /// </summary>
    OutcomeUnknown,
}
