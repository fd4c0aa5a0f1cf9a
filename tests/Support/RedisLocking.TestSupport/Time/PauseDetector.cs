using System.Diagnostics;

namespace RedisLocking.TestSupport;

/// <summary>
/// Measures how long this process, or the whole machine, was paused. A holder detects a loss in time only if it gets CPU time within the safety
/// margin, so a test of that guarantee adds the pause to its limit.
/// </summary>
public sealed class PauseDetector : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    // Shorter delays are normal scheduling, which the safety margin must cover.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly Stopwatch _sinceLastSample = Stopwatch.StartNew();
    private TimeSpan _maxPause;
    private volatile bool _isDisposed;

    // Use a dedicated thread, so that a blocked thread pool isn't counted as a pause.
    public PauseDetector() => new Thread(SampleUntilDisposed) { IsBackground = true }.Start();

    /// <summary>Returns the longest pause so far, or zero if there was none.</summary>
    public TimeSpan GetMaxPause()
    {
        // After a pause, the caller might resume before the sampling thread does.
        Sample();
        lock (_gate)
            return _maxPause;
    }

    public void Dispose() => _isDisposed = true;

    private void SampleUntilDisposed()
    {
        while (!_isDisposed)
        {
            Thread.Sleep(Interval);
            Sample();
        }
    }

    private void Sample()
    {
        lock (_gate)
        {
            var gap = _sinceLastSample.Elapsed;
            _sinceLastSample.Restart();
            if (gap >= MinPause && gap > _maxPause)
                _maxPause = gap;
        }
    }
}
