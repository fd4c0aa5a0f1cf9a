using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Threads;

/// <summary>
/// Contains helpers that run continuations on a thread that is blocked in a synchronous call, instead of on the thread pool. If no thread is blocked,
/// the continuations run as usual. Don't use these helpers for a continuation that runs an asynchronous caller's code, which would delay the blocked thread.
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
    /// Collects the continuations that the current thread would otherwise queue to the thread pool, and passes them to the blocked threads when the result
    /// is disposed. This is needed because the current thread might be the last available thread pool thread.
    /// </summary>
    /// <param name="mayHaveBlockedCaller">Whether a blocked thread might be waiting for the current work. If false, this method has no effect.</param>
    public static RedirectScope RedirectContinuationsIf(bool mayHaveBlockedCaller)
    {
        var needsRedirect = mayHaveBlockedCaller && Volatile.Read(ref _blockedThreadCount) > 0 && _current is null;
        if (!needsRedirect)
            return new RedirectScope(thread: null);

        _current = new BlockedThread(NoThreadId);
        return new RedirectScope(_current);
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

    /// <summary>Represents the scope in which the current thread collects continuations for the blocked threads.</summary>
    internal readonly ref struct RedirectScope(BlockedThread? thread)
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
