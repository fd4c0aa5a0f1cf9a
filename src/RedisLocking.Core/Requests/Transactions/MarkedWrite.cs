using System.Transactions;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Tracks a save or a command that stores a <see cref="CommitMark"/>. If an event is missed, the commit remains unconfirmed, which is safe.</summary>
/// <param name="transaction">The <c>DbTransaction</c> or the transaction of a <see cref="TransactionScope"/>, or null if the write autocommits.</param>
/// <param name="isTransactionOpen">Returns whether that transaction is still open.</param>
/// <param name="transactionId">EF Core's ID of the <c>DbTransaction</c>. Npgsql reuses the driver's object for later transactions.</param>
internal sealed class MarkedWrite(object? transaction, Func<bool> isTransactionOpen, Guid? transactionId)
{
    // This object remains readable after the scope is disposed.
    private readonly TransactionInformation? _scopeInformation = (transaction as Transaction)?.TransactionInformation;
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Stage _stage;

    private enum Stage
    {
        Running,
        AwaitingCommit,
        Committed,
        Unconfirmed,
    }

    public object? Transaction => transaction;

    public Task Completion => _completion.Task;

    public bool IsRunning => _stage is Stage.Running;

    /// <summary>Gets a value indicating whether the write or its transaction might still have the mark's row locked.</summary>
    public bool IsOpen => !IsCommitted && (IsRunning || isTransactionOpen());

    public bool IsCommitted => _stage is Stage.Committed || (_stage is Stage.AwaitingCommit && _scopeInformation?.Status is TransactionStatus.Committed);

    public void OnSucceeded()
    {
        if (IsRunning)
            _stage = transaction is null ? Stage.Committed : Stage.AwaitingCommit;
        _completion.TrySetResult();
    }

    public void OnTransactionCommitted(Guid id)
    {
        if (id == transactionId && _stage is not Stage.Unconfirmed)
            _stage = Stage.Committed;
    }

    /// <summary>Reports an event that might have undone the mark, so that the next write stores it again.</summary>
    public void OnPossibleRollback()
    {
        if (!IsCommitted)
            _stage = Stage.Unconfirmed;
        _completion.TrySetResult();
    }
}
