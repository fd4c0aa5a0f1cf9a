namespace RedisLocking;

/// <summary>Why a request was refused.</summary>
public enum LockRejectionReason
{
    /// <summary>Somebody else holds the lock, and held it for the whole wait.</summary>
    Conflict,

    /// <summary>The store did not answer, or the lease was lost. It is unknown who holds the lock.</summary>
    Unavailable,

    /// <summary>The request does not name its lock: a value is missing or invalid, or the body is not the required JSON.</summary>
    InvalidRequest,

    /// <summary>The request's <c>Idempotency-Key</c> is missing or unusable.</summary>
    InvalidKey,

    /// <summary>The request's <c>Idempotency-Key</c> belongs to another request of the same caller.</summary>
    KeyReused,

    /// <summary>An earlier request with this <c>Idempotency-Key</c> was processed, but its answer was too large to keep, a stream, or cut off.</summary>
    AnswerGone,

    /// <summary>An earlier request with this <c>Idempotency-Key</c> may have had an effect, but has no answer. It does not run again, as <see cref="IdempotencyPolicy.AtMostOnce"/> demands.</summary>
    OutcomeUnknown,
}
