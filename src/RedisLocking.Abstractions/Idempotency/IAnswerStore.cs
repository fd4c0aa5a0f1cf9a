namespace RedisLocking;

/// <summary>
/// Stores the answers of requests that have an idempotency key. Each request first takes a mutex, and then uses two
/// records at once. The fencing token of its lease decides which request may store an answer.
/// </summary>
/// <remarks>Every method is one atomic step, so it stays correct if a request has lost its lease without noticing.</remarks>
public interface IAnswerStore
{
    /// <summary>
    /// Begins a request. A record without an answer, of the same request and with a smaller token, gets the new token. Every
    /// other record stays as it is.
    /// </summary>
    /// <param name="name">The name of the record.</param>
    /// <param name="token">The token of the request's lease.</param>
    /// <param name="request">Identifies the content of the request.</param>
    /// <param name="keepFor">How long the record lasts.</param>
    /// <param name="cancellationToken">Cancels the call. The record may exist afterwards.</param>
    /// <returns>The record as it is now. The request may run only if the record has its token and no answer.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    ValueTask<AnswerRecord> BeginAsync(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default);

    /// <summary>Reads a record. Returns null if there is none.</summary>
    /// <param name="name">The name of the record.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default);

    /// <summary>Stores the answer, unless a request with a greater token has begun.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="cancellationToken">Cancels the call. The answer may be stored afterwards.</param>
    /// <returns>False if a later request has begun. Nothing was changed then.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer. The answer may be stored.</exception>
    ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default);
}
