namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>The work that waits for the commit of one fenced transaction.</summary>
internal sealed class LaterWork
{
    private readonly List<Func<Task>> _waiting = [];
    private bool? _hasCommitted;

    /// <summary>A task that the handler has not awaited may come after the end, and gets the same outcome.</summary>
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

    /// <summary>Runs the work in its order, or drops it.</summary>
    public async Task EndAsync(bool hasCommitted)
    {
        lock (_waiting)
            _hasCommitted = hasCommitted;
        foreach (var work in hasCommitted ? _waiting : [])
            await work().ConfigureAwait(false);
    }
}
