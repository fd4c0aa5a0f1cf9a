namespace RedisLocking.Core.Threads;

/// <summary>
/// Represents a thread that is blocked in a synchronous method and runs the continuations of its call while it waits. Otherwise, if all
/// thread pool threads were blocked in such calls, no thread would be left to process their replies.
/// </summary>
/// <remarks>
/// <para>
/// Work is posted to the thread that started it, and that thread runs it only after it has registered its awaits. Otherwise, a reply that
/// arrived before an await was registered would send the continuation to the thread pool.
/// </para>
/// <para>
/// Unless the thread is sleeping in this class, the work is also queued to the thread pool, and whichever dequeues it first runs it.
/// Application code that blocks the thread, such as a logger, therefore doesn't stall the work. Work that outlives the call is passed to
/// another blocked thread, which might be waiting for it.
/// </para>
/// <para>
/// This object is the current synchronization context only while a continuation is being registered, so the application's awaits never
/// capture it.
/// </para>
/// </remarks>
internal sealed partial class BlockedThread : SynchronizationContext, IThreadPoolWorkItem
{
    // The thread ID of the shared queue and of the temporary queues that RedirectContinuationsIf creates. No managed thread has it, so MayBlock is false
    // for them.
    private const int NoThreadId = 0;

    private static readonly Lock Gate = new();
    private static readonly HashSet<BlockedThread> SleepingThreads = [];

    /// <summary>The shared queue for work that any blocked thread can run.</summary>
    private static readonly BlockedThread Shared = new(NoThreadId);

    [ThreadStatic]
    private static BlockedThread? _current;
    private static int _blockedThreadCount;

    private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = new();
    private readonly int _threadId;
    private TaskCompletionSource? _wakeSignal;
    private bool _isCallCompleted;
    private bool _hasLeft;

    private BlockedThread(int threadId) => _threadId = threadId;

    /// <summary>
    /// Gets the blocked thread that receives the continuations of the running code, or null if the thread pool does. Time-critical code, such as a
    /// timer callback, works for all callers, including blocked ones, so its continuations go to the shared queue.
    /// </summary>
    public static new BlockedThread? Current
    {
        get
        {
            if (Volatile.Read(ref _blockedThreadCount) == 0)
                return null;
            if (_current is not null)
                return _current;
            return TimeCritical.IsActive ? Shared : null;
        }
    }

    /// <summary>Gets a value indicating whether the running code is a synchronous call on its own thread, so that it may block.</summary>
    public static bool MayBlock => Current?._threadId == Environment.CurrentManagedThreadId;

    /// <summary>Starts an asynchronous call, and runs its continuations on the current thread until it completes.</summary>
    public static T Wait<T>(Func<ValueTask<T>> call)
    {
        var outer = _current;
        var callerContext = SynchronizationContext.Current;
        var thread = new BlockedThread(Environment.CurrentManagedThreadId);
        _current = thread;
        Interlocked.Increment(ref _blockedThreadCount);

        // A custom provider might await without ConfigureAwait(false), which would deadlock if the caller's context needs this thread.
        SetSynchronizationContext(null);
        try
        {
            return thread.RunUntilCompleted(call());
        }
        finally
        {
            SetSynchronizationContext(callerContext);
            _current = outer;
            Interlocked.Decrement(ref _blockedThreadCount);
            thread.Leave();
        }
    }

    /// <summary>Starts an asynchronous call that has no result, and runs its continuations on the current thread until it completes.</summary>
    public static void Wait(Func<ValueTask> call) => Wait(async () =>
    {
        await call().ConfigureAwait(false);
        return true;
    });

    public override void Post(SendOrPostCallback d, object? state)
    {
        BlockedThread owner;
        TaskCompletionSource? wakeSignal;
        lock (Gate)
        {
            owner = _hasLeft ? Shared : this;
            owner._work.Enqueue((d, state));
            wakeSignal = owner.TakeWakeSignal_NeedsGate();
        }

        wakeSignal?.SetResult();

        // Queue the work to the thread pool too, unless its own thread was just woken and will run it. A thread that is woken for shared work might
        // return from its synchronous call before it runs that work.
        var hasWokenOwner = wakeSignal is not null && owner != Shared;
        if (!hasWokenOwner)
            ThreadPool.UnsafeQueueUserWorkItem(owner, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        (SendOrPostCallback Callback, object? State) work;
        lock (Gate)
        {
            if (!_work.TryDequeue(out work))
                return;
        }

        // This might be the last available thread pool thread, so route the callback's continuations back to a blocked thread.
        var isSharedWork = this == Shared;
        _current = isSharedWork ? null : this;
        using (RedirectContinuationsIf(isSharedWork))
            work.Callback(work.State);
        _current = null;
    }

    private T RunUntilCompleted<T>(ValueTask<T> call)
    {
        var awaiter = call.GetAwaiter();
        if (awaiter.IsCompleted)
            return awaiter.GetResult();

        using (EnterContext())
            awaiter.UnsafeOnCompleted(OnCompleted);
        while (TryRunNextWorkItem())
        {
            // Each iteration runs one work item or sleeps.
        }

        return awaiter.GetResult();
    }

    /// <summary>Runs one work item, or sleeps until one might be available. Returns false when the call has completed.</summary>
    private bool TryRunNextWorkItem()
    {
        (SendOrPostCallback Callback, object? State) work;
        Task? wakeTask = null;
        lock (Gate)
        {
            if (_isCallCompleted)
                return false;

            var hasWork = _work.TryDequeue(out work);
            if (!hasWork)
                hasWork = Shared._work.TryDequeue(out work);
            if (!hasWork)
            {
                _wakeSignal = new TaskCompletionSource();
                wakeTask = _wakeSignal.Task;
                SleepingThreads.Add(this);
            }
        }

        // Block on a task, because the thread pool detects that and adds threads sooner. A Redis client without dedicated threads depends on the pool.
        if (wakeTask is not null)
            wakeTask.Wait();
        else
            work.Callback(work.State);
        return true;
    }

    private void OnCompleted()
    {
        TaskCompletionSource? wakeSignal;
        lock (Gate)
        {
            _isCallCompleted = true;
            wakeSignal = TakeWakeSignal_NeedsGate();
        }

        wakeSignal?.SetResult();
    }

    /// <summary>Stops accepting work, and moves the remaining work to the shared queue.</summary>
    private void Leave()
    {
        TaskCompletionSource? nextWakeSignal = null;
        (SendOrPostCallback Callback, object? State)[] remainingWork;
        lock (Gate)
        {
            _hasLeft = true;
            SleepingThreads.Remove(this);
            remainingWork = _work.ToArray();
            _work.Clear();

            // This thread might have been woken for shared work, so wake another thread instead.
            if (Shared._work.Count > 0)
                nextWakeSignal = Shared.TakeWakeSignal_NeedsGate();
        }

        nextWakeSignal?.SetResult();
        foreach (var (callback, state) in remainingWork)
            Post(callback, state);
    }

    /// <summary>
    /// Marks a thread that can run this object's work as awake, and returns its signal, which the caller must set outside the gate. Returns
    /// null if no such thread is sleeping.
    /// </summary>
    private TaskCompletionSource? TakeWakeSignal_NeedsGate()
    {
        var thread = this == Shared ? SleepingThreads.FirstOrDefault() : this;
        if (thread is null)
            return null;

        var wasSleeping = SleepingThreads.Remove(thread);
        return wasSleeping ? thread._wakeSignal : null;
    }
}
