namespace RedisLocking;

/// <summary>
/// Represents the open database transaction of an <see cref="IFencedWork"/>. The transaction is fenced: it uses fencing tokens to reject the
/// writes of an outdated lock holder. If one of its methods throws, the transaction isn't committed.
/// </summary>
internal interface IFencedTransaction
{
    /// <summary>Gets a value indicating whether the transaction has joined one that the application commits later.</summary>
    bool IsJoined { get; }

    /// <summary>
    /// Verifies that no newer holder of the lock has written to the database. Subsequent reads see the data that previous holders committed.
    /// </summary>
    /// <param name="lease">The lease to verify. A nested request calls this method again with its own lease.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait for a previous transaction that uses the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a newer holder has written.</exception>
    Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default);

    /// <summary>Stores the response of an idempotent request as part of the transaction.</summary>
    /// <param name="answer">The response to store.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the call.</param>
    /// <exception cref="LockLostException">A newer request with the same idempotency key has started.</exception>
    Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes an "outcome unknown" response before the handler runs. If the handler commits prematurely through the underlying transaction, that response
    /// keeps a duplicate request from running. The regular commit replaces or removes it.
    /// </summary>
    /// <exception cref="LockLostException">A newer request with the same idempotency key has started.</exception>
    /// <exception cref="InvalidOperationException">The transaction isn't in the database that duplicate requests read.</exception>
    Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken);

    /// <summary>Discards the handler's unsaved changes, which would fail the commit, unless its work would then be committed only in part.</summary>
    void DiscardChangesIfNothingIsSaved();

    /// <summary>Commits the transaction. The commit can't be canceled, because its outcome would be unknown.</summary>
    Task CommitAsync();
}
