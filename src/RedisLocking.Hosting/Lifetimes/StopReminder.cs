namespace RedisLocking.Lifetimes;

/// <summary>Warns about work that continues after its cancellation. Dispose this object when the work completes.</summary>
internal sealed class StopReminder : IDisposable
{
    /// <summary>The time that the work gets to clean up. It's less than the 10 s after which Docker kills a stopping container.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _listening;

    public StopReminder(Action warn, TimeProvider time, CancellationToken cancellationToken)
    {
        _timer = time.CreateTimer(_ => warn(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _listening = cancellationToken.UnsafeRegister(_ => _timer.Change(Patience, Timeout.InfiniteTimeSpan), state: null);
    }

    public void Dispose()
    {
        _listening.Dispose();
        _timer.Dispose();
    }
}
