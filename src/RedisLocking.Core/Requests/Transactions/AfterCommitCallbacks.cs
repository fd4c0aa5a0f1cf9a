namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Holds the callbacks that wait for the commit of one fenced transaction.</summary>
internal sealed class AfterCommitCallbacks
{
    private readonly List<Func<Task>> _callbacks = [];
    private TransactionState _state = TransactionState.Open;

    private enum TransactionState
    {
        Open,
        Committed,
        RolledBack,
    }

    /// <summary>
    /// Adds a callback. A task that the handler hasn't awaited can call this method after the transaction has completed. In that case, the callback
    /// runs immediately if the transaction was committed, and is discarded if it was rolled back.
    /// </summary>
    public Task AddAsync(Func<Task> work)
    {
        lock (_callbacks)
        {
            if (_state == TransactionState.Open)
                _callbacks.Add(work);
            if (_state != TransactionState.Committed)
                return Task.CompletedTask;
        }

        return work();
    }

    /// <summary>Runs the callbacks in order if the transaction has committed, and otherwise discards them.</summary>
    public async Task CompleteAsync(bool hasCommitted)
    {
        lock (_callbacks)
            _state = hasCommitted ? TransactionState.Committed : TransactionState.RolledBack;

        if (!hasCommitted)
            return;
        foreach (var work in _callbacks)
            await work().ConfigureAwait(false);
    }
}
