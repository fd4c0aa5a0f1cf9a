namespace RedisLocking.Lifetimes;

/// <summary>Warns about work that continues after its cancellation. Dispose this object when the work completes.</summary>
internal sealed class SlowStopWarning : IDisposable
{
    /// <summary>The time that the work gets to clean up. It's less than the 10 s after which Docker kills a stopping container.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _registration;

    public SlowStopWarning(Action warn, TimeProvider time, CancellationToken cancellationToken)
    {
        _timer = time.CreateTimer(_ => warn(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _registration = cancellationToken.UnsafeRegister(_ => _timer.Change(GracePeriod, Timeout.InfiniteTimeSpan), state: null);
    }

    public void Dispose()
    {
        _registration.Dispose();
        _timer.Dispose();
    }
}
