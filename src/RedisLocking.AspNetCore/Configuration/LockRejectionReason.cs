namespace RedisLocking;

/// <summary>Specifies why a request was rejected.</summary>
public enum LockRejectionReason
{
    /// <summary>Another caller held the lock, or a request with the same idempotency key was running, for the entire wait time.</summary>
    Conflict,

    /// <summary>
    /// The lock store or the database is unavailable, or the lease was lost. It's also used if an idempotent request has no complete response to send and
    /// can be retried.
    /// </summary>
    Unavailable,

    /// <summary>
    /// A value of the lock name is missing or invalid, the body is too large or can't be read, or a duplicate request doesn't accept the encoding of the
    /// stored response.
    /// </summary>
    InvalidRequest,

    /// <summary>The <c>Idempotency-Key</c> of the request is missing or invalid.</summary>
    InvalidKey,

    /// <summary>The <c>Idempotency-Key</c> was already used for a different request, or by another caller in the same scope.</summary>
    KeyReused,

    /// <summary>
    /// A previous request with this <c>Idempotency-Key</c> was started, but its response can't be replayed, for example because it was too large,
    /// streamed, or truncated. A disconnect or a timeout might have canceled that request.
    /// </summary>
    AnswerGone,

    /// <summary>
    /// A previous request with this <c>Idempotency-Key</c> might have had an effect, but has no stored response. It doesn't run again, because it
    /// failed after a commit or uses <see cref="IdempotencyPolicy.AtMostOnce"/>.
    /// </summary>
    OutcomeUnknown,
}
