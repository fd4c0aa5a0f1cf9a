namespace RedisLocking.Core.Threads;

/// <summary>
/// Cancels the tokens of lost leases on dedicated threads. Cancellation callbacks are application code that can block, and they also cancel
/// linked tokens. On the thread pool, they would be delayed whenever all of its threads are blocked.
/// </summary>
/// <remarks>
/// A thread cancels tokens one at a time. Before each one, it ensures that another thread is available for the remaining tokens. Fast
/// callbacks therefore need no thread switch, and a callback that blocks doesn't delay other tokens.
/// </remarks>
internal static class LossThreads
{
    // Each blocked callback occupies a thread. Above this number, callbacks run on the thread pool.
    private const int MaxThreads = 64;

    private const int MaxIdleMilliseconds = 10_000;

    private static readonly object Gate = new();
    private static readonly Queue<CancellationTokenSource> PendingSources = new();
    private static int _threadCount;
    private static int _sleepingCount;

    // The number of threads that aren't running a callback, including the sleeping ones. It's updated atomically, because a thread increments it
    // as soon as its callbacks return, before it acquires the gate.
    private static int _availableCount;

    /// <summary>Cancels the tokens. Returns when they are canceled, and does not wait for their callbacks.</summary>
    public static void Cancel(params ReadOnlySpan<CancellationTokenSource> sources)
    {
        lock (Gate)
        {
            foreach (var source in sources)
                PendingSources.Enqueue(source);
            EnsureThread_NeedsGate();
        }

        // A source reports its cancellation before it runs any callback, so the wait is short. Sleep(1) is disabled to keep it that way.
        foreach (var source in sources)
        {
            var spin = default(SpinWait);
            while (!source.IsCancellationRequested)
                spin.SpinOnce(sleep1Threshold: -1);
        }
    }

    /// <summary>
    /// Ensures that a thread is available for the queued tokens. If no thread can be started, cancels them here and lets the thread pool
    /// run the callbacks.
    /// </summary>
    private static void EnsureThread_NeedsGate()
    {
        if (PendingSources.Count == 0)
            return;

        var hasAwakeAvailableThread = Volatile.Read(ref _availableCount) > _sleepingCount;
        if (hasAwakeAvailableThread)
            return;

        if (_sleepingCount > 0)
        {
            Monitor.Pulse(Gate);
        }
        else if (!TryStartThread_NeedsGate())
        {
            while (PendingSources.TryDequeue(out var source))
                _ = source.CancelAsync();
        }
    }

    private static bool TryStartThread_NeedsGate()
    {
        if (_threadCount == MaxThreads)
            return false;
        try
        {
            new Thread(CancelPendingUntilIdle) { IsBackground = true, Name = "RedisLocking losses" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // The number of threads may be limited, for example in a container.
            return false;
        }

        _threadCount++;
        Interlocked.Increment(ref _availableCount);
        return true;
    }

    private static void CancelPendingUntilIdle()
    {
        while (WaitForNextSource() is { } source)
        {
            try
            {
                source.Cancel();
            }
            catch (AggregateException errors)
            {
                ApplicationErrors.Report(errors);
            }

            Interlocked.Increment(ref _availableCount);
        }
    }

    /// <summary>Dequeues the next token, or returns null if the thread was idle for too long and must exit.</summary>
    private static CancellationTokenSource? WaitForNextSource()
    {
        lock (Gate)
        {
            _sleepingCount++;
            var isSignaled = true;
            while (isSignaled && PendingSources.Count == 0)
                isSignaled = Monitor.Wait(Gate, MaxIdleMilliseconds);
            _sleepingCount--;

            Interlocked.Decrement(ref _availableCount);
            if (PendingSources.TryDequeue(out var next))
                EnsureThread_NeedsGate();
            else
                _threadCount--;
            return next;
        }
    }
}
