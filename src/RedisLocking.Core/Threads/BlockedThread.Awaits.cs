using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Threads;

/// <summary>
/// Contains the helpers for code that would otherwise continue on the thread pool. They have no effect unless a thread is blocked. A
/// continuation must not run the code of an asynchronous caller, because that would delay the blocked thread.
/// </summary>
internal sealed partial class BlockedThread
{
    /// <summary>Returns a task with the same result, whose continuations don't require a thread pool thread.</summary>
    public static Task<T> Relay<T>(Task<T> task)
    {
        if (Current is not { } thread || task.IsCompleted)
            return task;

        return thread.RelayCore(task);
    }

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
    /// Treats the current thread as blocked until the result is disposed, if <paramref name="isWaitedFor"/> indicates that a blocked thread
    /// waits for its work. The current thread might be the last available thread pool thread, so continuations are collected and then
    /// passed to the blocked threads when the result is disposed.
    /// </summary>
    public static StandIn StandInIf(bool isWaitedFor)
    {
        var needsStandIn = isWaitedFor && Volatile.Read(ref _blockedThreadCount) > 0 && _current is null;
        if (!needsStandIn)
            return new StandIn(thread: null);

        _current = new BlockedThread(NoThreadId);
        return new StandIn(_current);
    }

    /// <summary>Makes this the current synchronization context until the result is disposed.</summary>
    public ContextScope EnterContext()
    {
        var scope = new ContextScope(SynchronizationContext.Current);
        SetSynchronizationContext(this);
        return scope;
    }

    private Task<T> RelayCore<T>(Task<T> task)
    {
        var relay = new TaskCompletionSource<T>();
        using (EnterContext())
            task.GetAwaiter().UnsafeOnCompleted(() => relay.SetFromTask(task));
        return relay.Task;
    }

    /// <summary>Represents the scope in which the current thread is treated as blocked.</summary>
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

    /// <summary>Restores the previous synchronization context when it's disposed.</summary>
    internal readonly ref struct ContextScope(SynchronizationContext? previous)
    {
        public void Dispose() => SetSynchronizationContext(previous);
    }
}
