namespace RedisLocking.Core.Requests.Transactions;

/// <summary>
/// Represents an <see cref="IFencedTransaction"/> that a handler could commit prematurely, because the handler can access the underlying transaction.
/// </summary>
internal interface IUnknownOutcomeMarker
{
    /// <summary>
    /// Writes an "outcome unknown" response in the transaction before the handler runs. A premature commit stores that response, so that a duplicate request
    /// doesn't run again. The regular commit replaces or removes it.
    /// </summary>
    /// <exception cref="LockLostException">A newer request with the same idempotency key has started.</exception>
    /// <exception cref="InvalidOperationException">The transaction isn't in the database that duplicate requests read.</exception>
    Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken);
}
