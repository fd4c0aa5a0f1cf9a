namespace RedisLocking.Core.Threads;

/// <summary>
/// Cancels the tokens of lost leases. Their callbacks are user code, which may block, and they also cancel linked tokens. They
/// therefore run on their own threads: on the thread pool they would have to wait while all of its threads are blocked.
/// </summary>
/// <remarks>
/// A thread cancels one token after the other. Before each of them, it makes sure that another thread is free for the rest. Quick
/// callbacks therefore cost no thread switch, and a callback that blocks holds up no other token.
/// </remarks>
internal static class LossThreads
{
    // Each blocked callback occupies a thread. Above this number, callbacks run on the thread pool.
    private const int Most = 64;

    private const int IdleMilliseconds = 10_000;

    private static readonly object Gate = new();
    private static readonly Queue<CancellationTokenSource> Waiting = new();
    private static int _threads;
    private static int _sleeping;

    // The threads that are not in a callback. A thread adds itself before it waits for the gate.
    private static int _free;

    /// <summary>Cancels the tokens. Returns when they are cancelled, and does not wait for their callbacks.</summary>
    public static void Cancel(params ReadOnlySpan<CancellationTokenSource> sources)
    {
        lock (Gate)
        {
            foreach (var source in sources)
                Waiting.Enqueue(source);
            CallThread_NeedsGate();
        }

        foreach (var source in sources)
        {
            for (var spin = default(SpinWait); !source.IsCancellationRequested;)
                spin.SpinOnce(sleep1Threshold: -1);
        }
    }

    /// <summary>Makes sure that a free thread comes for the waiting tokens. If there can be none, cancels them here.</summary>
    private static void CallThread_NeedsGate()
    {
        if (Waiting.Count == 0 || Volatile.Read(ref _free) > _sleeping)
            return;

        if (_sleeping > 0)
        {
            Monitor.Pulse(Gate);
        }
        else if (!TryStart_NeedsGate())
        {
            while (Waiting.TryDequeue(out var source))
                _ = source.CancelAsync();
        }
    }

    private static bool TryStart_NeedsGate()
    {
        if (_threads == Most)
            return false;
        try
        {
            new Thread(CancelAll) { IsBackground = true, Name = "RedisLocking losses" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // The number of threads may be limited, for example in a container.
            return false;
        }

        _threads++;
        Interlocked.Increment(ref _free);
        return true;
    }

    private static void CancelAll()
    {
        while (TakeNext() is { } source)
        {
            try
            {
                source.Cancel();
            }
            catch (AggregateException errors)
            {
                ApplicationErrors.Report(errors);
            }

            Interlocked.Increment(ref _free);
        }
    }

    /// <summary>Returns null if the thread was idle for too long and must end.</summary>
    private static CancellationTokenSource? TakeNext()
    {
        lock (Gate)
        {
            _sleeping++;
            for (var isCalled = true; isCalled && Waiting.Count == 0;)
                isCalled = Monitor.Wait(Gate, IdleMilliseconds);
            _sleeping--;

            Interlocked.Decrement(ref _free);
            if (Waiting.TryDequeue(out var next))
                CallThread_NeedsGate();
            else
                _threads--;
            return next;
        }
    }
}
