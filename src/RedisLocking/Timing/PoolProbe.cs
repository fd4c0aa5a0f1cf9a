using System.Globalization;

namespace RedisLocking.Timing;

/// <summary>
/// Measures how long work waits for a thread of the thread pool, so that a call that ends without an answer can name the cause. The
/// number of busy threads would not tell a starved pool from a loaded one.
/// </summary>
internal sealed class PoolProbe : IThreadPoolWorkItem
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    // Half of the default deadline of a call. A pool that is only loaded is much faster.
    private static readonly TimeSpan Starved = TimeSpan.FromSeconds(1);

    private static PoolProbe? _latest;
    private static volatile PoolProbe? _lastStarved;

    // The pool runs in real time, whatever clock is injected.
    private readonly long _queuedAt = TimeProvider.System.GetTimestamp();
    private TimeSpan _delay;
    private volatile bool _hasRun;

    /// <summary>Why no answer could be read, as the end of a sentence. Null unless the pool is starved, or was a moment ago.</summary>
    public static string? Starvation => Delay is { } delay
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"the thread pool of this process is starved, so no answer of Redis could be read in time (work waited {delay.TotalSeconds:0.0} s for a thread; block fewer threads, or call ThreadPool.SetMinThreads)")
        : null;

    private static TimeSpan? Delay =>
        Volatile.Read(ref _latest) is { _hasRun: false } waiting && waiting.Age >= Starved ? waiting.Age
        : _lastStarved is { } late && late.Age - late._delay < Starved ? late._delay
        : null;

    private TimeSpan Age => TimeProvider.System.GetElapsedTime(_queuedAt);

    /// <summary>Begins a measurement, unless there is a recent one. Call it while an answer is awaited.</summary>
    public static void Send()
    {
        var latest = Volatile.Read(ref _latest);
        if (latest is not null && (!latest._hasRun || latest.Age < Interval))
            return;

        var next = new PoolProbe();
        if (Interlocked.CompareExchange(ref _latest, next, latest) == latest)
            ThreadPool.UnsafeQueueUserWorkItem(next, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        _delay = Age;
        if (_delay >= Starved)
            _lastStarved = this;
        _hasRun = true;
    }
}
