using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Threads;

/// <summary>
/// The part that code uses where it would continue on the thread pool. It changes nothing unless a thread is blocked. The continuation
/// must not run the code of an asynchronous caller, which would hold up the blocked one.
/// </summary>
internal sealed partial class BlockedThread
{
    /// <summary>Returns a task with the same result, whose continuations need no thread of the pool.</summary>
    public static Task<T> Relay<T>(Task<T> task) => Current is { } thread && !task.IsCompleted ? thread.RelayCore(task) : task;

    /// <summary>Continues later, outside of the locks that the caller holds.</summary>
    public static ConfiguredTaskAwaitable Yield()
    {
        if (Current is not { } thread)
            return Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        var turn = new TaskCompletionSource();
        thread.Post(static turn => ((TaskCompletionSource)turn!).SetResult(), turn);
        return turn.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Runs the work later.</summary>
    public static void Enqueue(IThreadPoolWorkItem work)
    {
        if (Current is { } thread)
            thread.Post(static work => ((IThreadPoolWorkItem)work!).Execute(), work);
        else
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    /// <summary>
    /// Treats this thread as blocked until the result is disposed. Use it for steps that a blocked thread waits for, because this thread
    /// may be the last free one of the pool. The blocked threads get the continuations after the disposal.
    /// </summary>
    public static StandIn StandInIf(bool isWaitedFor) =>
        new(isWaitedFor && Volatile.Read(ref _count) > 0 && _current is null ? _current = new BlockedThread(threadId: 0) : null);

    /// <summary>Makes this the current context until the result is disposed.</summary>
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

    internal readonly ref struct Captured(SynchronizationContext? former)
    {
        public void Dispose() => SetSynchronizationContext(former);
    }
}
