namespace RedisLocking.Lifetimes;

/// <summary>Warns of work that goes on after its cancellation. Dispose it when the work ends.</summary>
internal sealed class StopReminder : IDisposable
{
    /// <summary>Time enough to clean up, and less than the 10 s that Docker gives a container before it kills it.</summary>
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
