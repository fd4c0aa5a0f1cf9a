namespace RedisLocking.Core.Threads;

/// <summary>Manages the thread on which every <see cref="ThreadTimer"/> fires. The thread starts when the first timer is set.</summary>
internal static class TimerThread
{
    private static readonly object Gate = new();
    private static readonly long StartTimestamp = TimeProvider.System.GetTimestamp();
    private static readonly SortedSet<ThreadTimer> ArmedTimers = new(Comparer<ThreadTimer>.Create(CompareByDueTime));

    private static long _lastTimerId;
    private static bool _isStarted;
    private static TimeSpan _sleepsUntil;

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(StartTimestamp);

    public static long GetNextTimerId() => Interlocked.Increment(ref _lastTimerId);

    /// <summary>Sets the timer to fire after this time, and replaces its previous time. An infinite time stops it.</summary>
    public static void Arm(ThreadTimer timer, TimeSpan dueTime)
    {
        lock (Gate)
        {
            if (timer.Due is not null)
                ArmedTimers.Remove(timer);
            timer.Due = dueTime == Timeout.InfiniteTimeSpan ? null : Now + dueTime;
            if (timer.Due is not { } due)
                return;

            ArmedTimers.Add(timer);
            if (!_isStarted)
                StartThread_NeedsGate();
            else if (due < _sleepsUntil)
                Monitor.Pulse(Gate);
        }
    }

    private static int CompareByDueTime(ThreadTimer left, ThreadTimer right) =>
        left.Due == right.Due ? left.Id.CompareTo(right.Id) : Nullable.Compare(left.Due, right.Due);

    private static void StartThread_NeedsGate()
    {
        new Thread(Run) { IsBackground = true, Name = "RedisLocking timers" }.UnsafeStart();
        _isStarted = true;
    }

    private static void Run()
    {
        using var critical = TimeCritical.Enter();
        while (true)
            WaitForNextDueTimer().Fire();
    }

    private static ThreadTimer WaitForNextDueTimer()
    {
        lock (Gate)
        {
            while (true)
            {
                var now = Now;
                var next = ArmedTimers.Min;
                if (next?.Due <= now)
                {
                    ArmedTimers.Remove(next);
                    next.Due = null;
                    return next;
                }

                Sleep_NeedsGate(next?.Due, now);
            }
        }
    }

    private static void Sleep_NeedsGate(TimeSpan? until, TimeSpan now)
    {
        _sleepsUntil = until ?? TimeSpan.MaxValue;
        var milliseconds = Timeout.Infinite;
        if (until is { } due)
            milliseconds = (int)Math.Min(Math.Ceiling((due - now).TotalMilliseconds), int.MaxValue);
        Monitor.Wait(Gate, milliseconds);

        // The thread is awake and checks all timers before it sleeps again.
        _sleepsUntil = TimeSpan.Zero;
    }
}
