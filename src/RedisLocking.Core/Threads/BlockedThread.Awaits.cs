using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Threads;

/// <summary>
/// Contains the helpers for code that would otherwise continue on the thread pool. They have no effect unless a thread is blocked. A
/// continuation must not run the code of an asynchronous caller, because that would delay the blocked thread.
/// </summary>
internal sealed partial class BlockedThread
{
    /// <summary>Returns a task with the same result, whose continuations don't require a thread pool thread.</summary>
    public static Task<T> Relay<T>(Task<T> task) => Current is { } thread && !task.IsCompleted ? thread.RelayCore(task) : task;

    /// <summary>Yields, so that the continuation runs outside any locks that the caller holds.</summary>
    public static ConfiguredTaskAwaitable Yield()
    {
        if (Current is not { } thread)
            return Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        var completion = new TaskCompletionSource();
        thread.Post(static completion => ((TaskCompletionSource)completion!).SetResult(), completion);
        return completion.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Queues the work to the current blocked thread, or to the thread pool if there is none.</summary>
    public static void Enqueue(IThreadPoolWorkItem work)
    {
        if (Current is { } thread)
            thread.Post(static work => ((IThreadPoolWorkItem)work!).Execute(), work);
        else
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    /// <summary>
    /// Treats this thread as blocked until the result is disposed. Use this for steps that a blocked thread waits for, because this thread
    /// might be the last available thread pool thread. After the disposal, the continuations are passed to the blocked threads.
    /// </summary>
    public static StandIn StandInIf(bool isWaitedFor)
    {
        var needsStandIn = isWaitedFor && Volatile.Read(ref _count) > 0 && _current is null;
        if (!needsStandIn)
            return new StandIn(null);

        _current = new BlockedThread(threadId: 0);
        return new StandIn(_current);
    }

    /// <summary>Makes this the current synchronization context until the result is disposed.</summary>
    public Captured Capture()
    {
        var captured = new Captured(SynchronizationContext.Current);
        SetSynchronizationContext(this);
        return captured;
    }

    private Task<T> RelayCore<T>(Task<T> task)
    {
        var relay = new TaskCompletionSource<T>();
        using (Capture())
            task.GetAwaiter().UnsafeOnCompleted(() => relay.SetFromTask(task));
        return relay.Task;
    }

    internal readonly ref struct StandIn(BlockedThread? thread)
    {
        public void Dispose()
        {
            if (thread is null)
                return;
            _current = null;
            thread.Leave();
        }
    }

    internal readonly ref struct Captured(SynchronizationContext? previous)
    {
        public void Dispose() => SetSynchronizationContext(previous);
    }
}
