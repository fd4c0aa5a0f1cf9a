namespace RedisLocking.Core.Threads;

/// <summary>
/// A thread that waits in a synchronous method, and meanwhile does the work that its call would give to the thread pool. If all threads
/// of the pool wait like this, none is left for their answers.
/// </summary>
/// <remarks>
/// <para>
/// Work goes back to the thread that began it, which takes it only after it has set up its awaits. An answer that overtook an await
/// would send the continuation to the pool.
/// </para>
/// <para>
/// The pool also gets the work unless this thread sleeps here, and the first to take it runs it. So application code that blocks the
/// thread, such as a logger, stops nothing. Work that outlasts the call goes to another blocked thread, because that may wait for it.
/// </para>
/// <para>The object is the current context only while a continuation is registered. Awaits of the application never see it.</para>
/// </remarks>
internal sealed partial class BlockedThread : SynchronizationContext, IThreadPoolWorkItem
{
    private static readonly Lock Gate = new();
    private static readonly HashSet<BlockedThread> Sleeping = [];

    /// <summary>Has the work that any blocked thread may do.</summary>
    private static readonly BlockedThread Any = new(threadId: 0);

    [ThreadStatic]
    private static BlockedThread? _current;
    private static int _count;

    private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = new();
    private readonly int _threadId;
    private TaskCompletionSource? _wake;
    private bool _isAnswered;
    private bool _hasLeft;

    private BlockedThread(int threadId) => _threadId = threadId;

    /// <summary>Gets the work of the running code. Null if the thread pool does. The timers work for all callers, so also for blocked ones.</summary>
    public static new BlockedThread? Current => Volatile.Read(ref _count) == 0 ? null : _current ?? (TimeCritical.IsActive ? Any : null);

    /// <summary>Whether the running code is a synchronous call on its own thread, so that it may block.</summary>
    public static bool MayBlock => Current?._threadId == Environment.CurrentManagedThreadId;

    public static T Wait<T>(Func<ValueTask<T>> call)
    {
        var (outer, callers) = (_current, SynchronizationContext.Current);
        var thread = _current = new BlockedThread(Environment.CurrentManagedThreadId);
        Interlocked.Increment(ref _count);

        // A provider of the application may await without ConfigureAwait(false), and the caller's context would wait for this thread.
        SetSynchronizationContext(null);
        try
        {
            return thread.WorkUntil(call());
        }
        finally
        {
            SetSynchronizationContext(callers);
            _current = outer;
            Interlocked.Decrement(ref _count);
            thread.Leave();
        }
    }

    public static void Wait(Func<ValueTask> call) => Wait(async () =>
    {
        await call().ConfigureAwait(false);
        return true;
    });

    public override void Post(SendOrPostCallback d, object? state)
    {
        BlockedThread owner;
        TaskCompletionSource? wake;
        lock (Gate)
        {
            owner = _hasLeft ? Any : this;
            owner._work.Enqueue((d, state));
            wake = owner.TakeWake_NeedsGate();
        }

        wake?.SetResult();
        if (wake is null || owner == Any)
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

        // This may have been the last free thread of the pool, so further work goes to the blocked thread again.
        _current = this == Any ? null : this;
        using (StandInIf(this == Any))
            work.Callback(work.State);
        _current = null;
    }

    private T WorkUntil<T>(ValueTask<T> call)
    {
        var answer = call.GetAwaiter();
        if (answer.IsCompleted)
            return answer.GetResult();

        using (Capture())
            answer.UnsafeOnCompleted(OnAnswered);
        while (TryWork())
        {
        }

        return answer.GetResult();
    }

    /// <summary>Does one piece of work, or sleeps until there may be one. Returns false when the call has ended.</summary>
    private bool TryWork()
    {
        (SendOrPostCallback Callback, object? State) work;
        Task? woken = null;
        lock (Gate)
        {
            if (_isAnswered)
                return false;
            if (!_work.TryDequeue(out work) && !Any._work.TryDequeue(out work))
            {
                woken = (_wake = new TaskCompletionSource()).Task;
                Sleeping.Add(this);
            }
        }

        // The pool adds threads sooner for those that wait for a task. A Redis client without threads of its own needs them.
        if (woken is not null)
            woken.Wait();
        else
            work.Callback(work.State);
        return true;
    }

    private void OnAnswered()
    {
        TaskCompletionSource? wake;
        lock (Gate)
        {
            _isAnswered = true;
            wake = TakeWake_NeedsGate();
        }

        wake?.SetResult();
    }

    private void Leave()
    {
        TaskCompletionSource? next;
        (SendOrPostCallback Callback, object? State)[] left;
        lock (Gate)
        {
            _hasLeft = true;
            Sleeping.Remove(this);
            left = _work.ToArray();
            _work.Clear();

            // This thread may have been woken for that work.
            next = Any._work.Count > 0 ? Any.TakeWake_NeedsGate() : null;
        }

        next?.SetResult();
        foreach (var (callback, state) in left)
            Post(callback, state);
    }

    /// <summary>Returns what wakes a thread for the work of this object. Null if none sleeps.</summary>
    private TaskCompletionSource? TakeWake_NeedsGate() => (this == Any ? Sleeping.FirstOrDefault() : this) is { } thread && Sleeping.Remove(thread) ? thread._wake : null;
}
