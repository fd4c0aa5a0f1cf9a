namespace RedisLocking.Core.Threads;

/// <summary>
/// Queues log entries or measurements from <see cref="TimeCritical"/> threads, and delivers them to the application in order. It uses at
/// most one thread pool thread.
/// </summary>
/// <param name="onDropped">A delegate that receives the number of dropped items when the queue is empty again. It must not throw.</param>
internal sealed class TelemetryQueue(Action<long>? onDropped = null) : IThreadPoolWorkItem
{
    /// <summary>The maximum number of queued items. This many log entries use a few megabytes.</summary>
    public const int Capacity = 10_000;

    private readonly Lock _gate = new();
    private readonly Queue<Action> _waiting = new();
    private TaskCompletionSource? _emptied;
    private long _dropped;

    /// <summary>Adds an item, which must not throw.</summary>
    /// <param name="write">The item.</param>
    /// <param name="mayDrop">False if the caller itself limits the number of such items.</param>
    public void Add(Action write, bool mayDrop = true)
    {
        lock (_gate)
        {
            if (mayDrop && _waiting.Count >= Capacity)
            {
                _dropped++;
                return;
            }

            _waiting.Enqueue(write);
            if (_emptied is not null)
                return;
            _emptied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Returns a task that completes when all items have been delivered.</summary>
    public Task WaitUntilEmptyAsync() => Volatile.Read(ref _emptied)?.Task ?? Task.CompletedTask;

    void IThreadPoolWorkItem.Execute()
    {
        while (TakeNext() is { } write)
            write();
    }

    private Action? TakeNext()
    {
        lock (_gate)
        {
            if (_waiting.TryDequeue(out var next))
                return next;
            if (_dropped > 0)
            {
                var dropped = _dropped;
                _dropped = 0;
                return () => onDropped?.Invoke(dropped);
            }

            _emptied!.SetResult();
            _emptied = null;
            return null;
        }
    }
}
