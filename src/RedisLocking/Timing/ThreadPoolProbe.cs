using System.Globalization;

namespace RedisLocking.Timing;

/// <summary>
/// Measures how long a work item waits for a thread pool thread, so that a call that times out can report thread pool starvation as the cause. The
/// number of busy threads wouldn't distinguish a starved pool from a busy one.
/// </summary>
internal sealed class ThreadPoolProbe : IThreadPoolWorkItem
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    // Half of the default operation deadline. A pool that is merely busy is much faster.
    private static readonly TimeSpan StarvationThreshold = TimeSpan.FromSeconds(1);

    private static ThreadPoolProbe? _latest;
    private static volatile ThreadPoolProbe? _lastStarved;

    // The thread pool runs in real time, regardless of the injected clock.
    private readonly long _queuedAt = TimeProvider.System.GetTimestamp();
    private TimeSpan _delay;
    private volatile bool _hasRun;

    /// <summary>
    /// Gets a clause for an exception message that reports thread pool starvation, or null if the pool isn't starved and wasn't recently.
    /// </summary>
    public static string? StarvationMessage
    {
        get
        {
            if (StarvationDelay is not { } delay)
                return null;

            return string.Create(
                CultureInfo.InvariantCulture,
                $"the thread pool of this process is starved, so no reply from Redis could be read in time "
                + $"(work waited {delay.TotalSeconds:0.0} s for a thread; block fewer threads, or call ThreadPool.SetMinThreads)");
        }
    }

    private static TimeSpan? StarvationDelay
    {
        get
        {
            var latest = Volatile.Read(ref _latest);
            if (latest is { _hasRun: false } && latest.Age >= StarvationThreshold)
                return latest.Age;
            if (_lastStarved is not { } starved)
                return null;

            var timeSinceRun = starved.Age - starved._delay;
            return timeSinceRun < StarvationThreshold ? starved._delay : null;
        }
    }

    private TimeSpan Age => TimeProvider.System.GetElapsedTime(_queuedAt);

    /// <summary>Starts a measurement, unless one is pending or recent. Called while a reply is being awaited.</summary>
    public static void Start()
    {
        var latest = Volatile.Read(ref _latest);
        if (latest is not null && (!latest._hasRun || latest.Age < Interval))
            return;

        var next = new ThreadPoolProbe();
        var previous = Interlocked.CompareExchange(ref _latest, next, latest);
        if (previous == latest)
            ThreadPool.UnsafeQueueUserWorkItem(next, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        _delay = Age;
        if (_delay >= StarvationThreshold)
            _lastStarved = this;
        _hasRun = true;
    }
}
