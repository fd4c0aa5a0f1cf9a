namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>An <see cref="IFencedTransaction"/> that a handler could commit too early, because it can reach the driver's transaction.</summary>
internal interface IAnswerMarker
{
    /// <summary>
    /// Writes in the transaction, before the handler, that the outcome of the request is unknown. A commit that comes too early stores this mark,
    /// so that no repeated request runs again. The regular commit replaces or removes it.
    /// </summary>
    /// <exception cref="LockLostException">A later request with the same key has begun.</exception>
    /// <exception cref="InvalidOperationException">The transaction is not in the database that repeated requests read.</exception>
    Task MarkAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken);
}
