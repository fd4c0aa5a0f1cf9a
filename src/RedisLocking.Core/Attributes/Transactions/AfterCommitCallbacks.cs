namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Holds the callbacks that wait for the commit of one fenced transaction.</summary>
internal sealed class AfterCommitCallbacks
{
    private readonly List<Func<Task>> _waiting = [];
    private bool? _hasCommitted;

    /// <summary>
    /// Adds a callback. If a task that the handler hasn't awaited adds one after the transaction completes, it runs immediately after a commit, and is
    /// discarded after a rollback.
    /// </summary>
    public Task AddAsync(Func<Task> work)
    {
        lock (_waiting)
        {
            if (_hasCommitted is null)
                _waiting.Add(work);
            if (_hasCommitted is not true)
                return Task.CompletedTask;
        }

        return work();
    }

    /// <summary>Runs the callbacks in order if the transaction has committed, and otherwise discards them.</summary>
    public async Task EndAsync(bool hasCommitted)
    {
        lock (_waiting)
            _hasCommitted = hasCommitted;
        foreach (var work in hasCommitted ? _waiting : [])
            await work().ConfigureAwait(false);
    }
}
