namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Specifies what the client of the first request receives.</summary>
internal enum ClientResponse : byte
{
    /// <summary>Nothing is sent, because the response was already forwarded to the client.</summary>
    Nothing,

    /// <summary>The endpoint's response.</summary>
    EndpointResponse,

    /// <summary>
    /// The endpoint's response. If outer middleware then causes an error, for example because its commit fails, the stored response is withdrawn:
    /// it's replaced by an unknown outcome, so a duplicate request receives 410.
    /// </summary>
    WithdrawableResponse,

    /// <summary>Status code 410, which a duplicate request would also receive.</summary>
    Gone,

    /// <summary>Status code 503, so that the client retries the request.</summary>
    Unavailable,

    /// <summary>The connection is aborted, so that the client doesn't treat a partial response as complete.</summary>
    Abort,
}

/// <summary>Specifies why the client doesn't receive the endpoint's response. Used for logging.</summary>
internal enum ResponseProblem : byte
{
    None,

    /// <summary>The idempotency store or the database is unavailable.</summary>
    Outage,

    /// <summary>A newer request with the same key has started, or a lock was lost.</summary>
    Outdated,

    /// <summary>The application aborted the request.</summary>
    Aborted,

    /// <summary>The body of the response is incomplete.</summary>
    Truncated,
}

/// <summary>Describes how the first request with an idempotency key is completed.</summary>
/// <param name="ClientResponse">What the client receives.</param>
/// <param name="MetricResult">The result that is reported in metrics.</param>
/// <param name="Problem">The problem to log.</param>
/// <param name="AwaitsRelease">
/// Whether the key's lock is released before the response is sent. It's true only if the response isn't final, because a retry then needs the lock. A
/// duplicate request can read a stored response while the lock is held.
/// </param>
internal readonly record struct Delivery(ClientResponse ClientResponse, string MetricResult, ResponseProblem Problem, bool AwaitsRelease);
