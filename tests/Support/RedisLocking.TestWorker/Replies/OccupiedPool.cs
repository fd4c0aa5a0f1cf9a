using System.Collections.Concurrent;
using RedisLocking.TestSupport;

namespace RedisLocking.TestWorker.Replies;

/// <summary>Limits the size of the thread pool, and occupies all of its threads until it's disposed. No other work item runs in that time.</summary>
internal sealed class OccupiedPool : IDisposable
{
    private static readonly int ThreadCount = Math.Max(4, Environment.ProcessorCount);

    private readonly BlockingCollection<Task> _work = [];

    public OccupiedPool()
    {
        ThreadPool.SetMinThreads(ThreadCount, 1);
        ThreadPool.SetMaxThreads(ThreadCount, ThreadCount);
        var occupied = new Task[ThreadCount];
        for (var index = 0; index < ThreadCount; index++)
        {
            var started = new TaskCompletionSource();
            occupied[index] = started.Task;
            ThreadPool.UnsafeQueueUserWorkItem(Occupy, started, preferLocal: false);
        }

        Task.WaitAll(occupied);
    }

    /// <summary>Runs the action on one of the occupied threads, which thereby acts as the last free thread of the pool.</summary>
    /// <param name="action">The action.</param>
    /// <param name="onBlocked">Called on the current thread when the action has blocked its thread.</param>
    public void Run(Action action, Action onBlocked)
    {
        var started = new TaskCompletionSource<Thread>();
        var task = new Task(() =>
        {
            started.SetResult(Thread.CurrentThread);
            action();
        });
        _work.Add(task);

        // The thread also blocks after the action, when it waits for more work.
        var thread = started.Task.Result;
        SpinWait.SpinUntil(() => thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
        onBlocked();
        if (!task.Wait(TestTimeouts.EventTimeout))
            throw new TimeoutException("The action needs another thread pool thread.");
    }

    public void Run(Action action) => Run(action, onBlocked: static () => { });

    public void Dispose() => _work.CompleteAdding();

    private void Occupy(TaskCompletionSource started)
    {
        started.SetResult();
        foreach (var task in _work.GetConsumingEnumerable())
            task.RunSynchronously();
    }
}
