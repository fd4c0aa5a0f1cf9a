namespace RedisLocking.Core.Threads;

/// <summary>
/// Queues log entries or measurements from <see cref="TimeCritical"/> threads, and delivers them to the application in order. It uses at
/// most one thread pool thread.
/// </summary>
/// <remarks>A <em>time-critical</em> thread is one that application code must not delay, such as the thread that runs the library's timers.</remarks>
/// <param name="onDropped">A delegate that receives the number of dropped items when the queue is empty again. It must not throw.</param>
internal sealed class TelemetryQueue(Action<long>? onDropped = null) : IThreadPoolWorkItem
{
    /// <summary>The maximum number of queued items. This many log entries use a few megabytes.</summary>
    public const int Capacity = 10_000;

    private readonly Lock _gate = new();
    private readonly Queue<Action> _pendingItems = new();

    // Not null while the delivery is queued or running on the thread pool. It completes when the queue is empty again.
    private TaskCompletionSource? _emptied;
    private long _droppedCount;

    /// <summary>Adds an item, which must not throw.</summary>
    /// <param name="write">The delegate that writes the log entry or records the measurement.</param>
    /// <param name="mayDrop">True to drop the item if the queue is full. Pass false only if the caller itself limits the number of such items.</param>
    public void Add(Action write, bool mayDrop = true)
    {
        lock (_gate)
        {
            if (mayDrop && _pendingItems.Count >= Capacity)
            {
                _droppedCount++;
                return;
            }

            _pendingItems.Enqueue(write);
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

    /// <summary>Returns the next item, or else a delegate that reports the dropped items. If neither exists, completes the delivery and returns null.</summary>
    private Action? TakeNext()
    {
        lock (_gate)
        {
            if (_pendingItems.TryDequeue(out var next))
                return next;
            if (_droppedCount > 0)
            {
                var dropped = _droppedCount;
                _droppedCount = 0;
                return () => onDropped?.Invoke(dropped);
            }

            _emptied!.SetResult();
            _emptied = null;
            return null;
        }
    }
}
