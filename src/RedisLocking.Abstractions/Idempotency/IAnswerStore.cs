namespace RedisLocking;

/// <summary>
/// Stores the responses of requests that have an idempotency key, so that they can be replayed for duplicate requests. A request first acquires
/// a mutex for its key. The fencing token of that lease determines whether the request is allowed to store a response.
/// </summary>
/// <remarks>
/// A request accesses two records with different names concurrently. Every method is atomic, so the store remains consistent even if a request hasn't
/// detected the loss of its lease.
/// </remarks>
public interface IAnswerStore
{
    /// <summary>
    /// Records that a request has started. An existing record is updated with the new fencing token only if it has no response, the same
    /// request content, and a smaller token. Any other existing record is left unchanged.
    /// </summary>
    /// <param name="name">The name of the record.</param>
    /// <param name="token">The token of the request's lease.</param>
    /// <param name="request">A fingerprint of the request content.</param>
    /// <param name="keepFor">The time for which the record is retained.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the call. The record might still be created.</param>
    /// <returns>The current record. The request is allowed to run only if the record contains its token and no response.</returns>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default);

    /// <summary>Returns a record, or null if it doesn't exist.</summary>
    /// <param name="name">The name of the record.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the call.</param>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default);

    /// <summary>Stores a response, unless a request with a greater fencing token has started.</summary>
    /// <param name="answer">The response to store.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the call. The response might still be stored.</param>
    /// <returns>
    /// <see langword="true"/> if the response was stored; <see langword="false"/> if a newer request has started, in which case nothing is
    /// changed.
    /// </returns>
    /// <exception cref="LockUnavailableException">The store did not respond. The response might have been stored.</exception>
    ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default);
}
