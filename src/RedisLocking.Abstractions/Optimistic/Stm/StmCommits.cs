namespace RedisLocking.Optimistic;

/// <summary>
/// Tracks the commits of software transactional memory (STM) transactions that are in progress in this process.
/// </summary>
/// <remarks>
/// If a transaction has read an entry that another transaction is currently committing, the store would probably reject its commit. To save that request,
/// the transaction waits for the other commit, and restarts if the entry has changed. This can't deadlock, because a waiting transaction has no commit in
/// progress, and a commit in progress never waits for another transaction.
/// </remarks>
internal sealed class StmCommits
{
    private readonly Lock _gate = new();
    private readonly Dictionary<StmKey, Commit> _commitsByWrittenKey = [];

    /// <summary>
    /// Returns a task that completes when the commit that is writing the entry completes, or a completed task if there is no such commit.
    /// </summary>
    public Task WaitForWriterAsync(StmKey key)
    {
        lock (_gate)
            return _commitsByWrittenKey.TryGetValue(key, out var commit) ? commit.Completion : Task.CompletedTask;
    }

    /// <summary>Starts a commit. Returns null if a commit in progress writes one of these entries.</summary>
    /// <param name="readKeys">The entries that the commit depends on.</param>
    /// <param name="writtenKeys">The entries that it writes.</param>
    /// <param name="conflictingCommit">If the result is null, receives a task that completes when the conflicting commit completes.</param>
    public Commit? TryBegin(IReadOnlyCollection<StmKey> readKeys, IReadOnlyCollection<StmKey> writtenKeys, out Task conflictingCommit)
    {
        lock (_gate)
        {
            foreach (var key in readKeys.Concat(writtenKeys))
            {
                if (_commitsByWrittenKey.TryGetValue(key, out var writer))
                {
                    conflictingCommit = writer.Completion;
                    return null;
                }
            }

            conflictingCommit = Task.CompletedTask;
            var commit = new Commit(this, writtenKeys);
            foreach (var key in writtenKeys)
                _commitsByWrittenKey[key] = commit;
            return commit;
        }
    }

    /// <summary>Represents a commit in progress. Dispose it when the commit has completed.</summary>
    internal sealed class Commit(StmCommits commits, IReadOnlyCollection<StmKey> writtenKeys) : IDisposable
    {
        private TaskCompletionSource? _completion;

        // The task is created for the first waiter, while the gate is held.
        public Task Completion
        {
            get
            {
                _completion ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return _completion.Task;
            }
        }

        public void Dispose()
        {
            lock (commits._gate)
            {
                foreach (var key in writtenKeys)
                    commits._commitsByWrittenKey.Remove(key);
            }

            _completion?.SetResult();
        }
    }
}
