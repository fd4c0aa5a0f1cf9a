using RedisLocking.Core.Threads;

namespace RedisLocking.Timing;

/// <summary>
/// Measures how long a work item waits for a thread pool thread, to determine whether this process is the reason why a call has no reply. The number
/// of busy threads wouldn't distinguish a starved pool from one that keeps up with its work.
/// </summary>
/// <remarks>
/// A call needs the pool multiple times, so short delays can add up to its deadline. After a delay, the next measurement therefore starts immediately,
/// and the delays are summed.
/// </remarks>
internal sealed class ThreadPoolProbe : IThreadPoolWorkItem
{
    // The pause between measurements while the pool keeps up. A wait that is shorter than this isn't counted as a delay.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // The period that a message refers to, which is the default operation deadline.
    private static readonly TimeSpan MessagePeriod = TimeSpan.FromSeconds(2);

    // Test processes turn on this switch, so that their results don't depend on the load of the machine.
    private static readonly bool IsDisabled = AppContext.TryGetSwitch("RedisLocking.DisableThreadPoolProbe", out var isOn) && isOn;

    private readonly Lock _gate = new();
    private readonly DelayHistory _history = new();
    private readonly long _createdAt = TimeProvider.System.GetTimestamp();
    private readonly ITimer _timer;
    private TimeSpan? _queuedAt;
    private volatile bool _isRequested;

    private ThreadPoolProbe() => _timer = ThreadTimer.Create(TimeProvider.System, static probe => ((ThreadPoolProbe)probe!).OnTimer(), this);

    public static ThreadPoolProbe Shared { get; } = new();

    /// <summary>Gets a clause for an exception message that reports thread pool starvation, or null if the pool wasn't starved recently.</summary>
    public static string? StarvationMessage => Shared.WasStarved(MessagePeriod)
        ? "the thread pool of this process is starved, so no reply from Redis could be read in time "
            + "(limit the number of concurrent requests, block fewer threads, or call ThreadPool.SetMinThreads)"
        : null;

    // The thread pool runs in real time, regardless of the injected clock.
    private TimeSpan Now => TimeProvider.System.GetElapsedTime(_createdAt);

    /// <summary>Ensures that a measurement starts soon. Called while a reply is being awaited.</summary>
    public void Request()
    {
        if (_isRequested || IsDisabled)
            return;

        _isRequested = true;
        _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Returns whether work was waiting for a thread for at least half of the specified period, which ends now.</summary>
    public bool WasStarved(TimeSpan period)
    {
        lock (_gate)
        {
            var now = Now;
            var pendingDelay = now - (_queuedAt ?? now);
            return _history.GetTotal(since: now - period) + pendingDelay >= period / 2;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            var now = Now;
            var queuedAt = _queuedAt!.Value;
            _queuedAt = null;
            if (now - queuedAt < Interval)
                return;

            _history.Add(queuedAt, now);
            Enqueue_NeedsGate();
        }
    }

    private void OnTimer()
    {
        _isRequested = false;
        lock (_gate)
        {
            if (_queuedAt is null)
                Enqueue_NeedsGate();
        }
    }

    private void Enqueue_NeedsGate()
    {
        _queuedAt = Now;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
