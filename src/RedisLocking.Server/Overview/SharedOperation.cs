namespace RedisLocking.Server.Overview;

/// <summary>
/// Runs an expensive store operation once for all concurrent callers. After a successful run, the result is reused during a cooldown of at least ten times
/// the duration of the run, so the operation uses at most a tenth of the store's time. An urgent call ignores the cooldown, and a failed run has none.
/// </summary>
internal sealed class SharedOperation(Func<Task> work, TimeSpan minCooldown, TimeProvider time)
{
    private const int CooldownFactor = 10;

    private readonly Lock _gate = new();
    private Task? _lastRun;
    private long _completedAt;
    private TimeSpan _cooldown;
    private DateTimeOffset? _resultTime;

    /// <summary>Gets the time when the last successful run started, or null if no run has succeeded.</summary>
    public DateTimeOffset? ResultTime
    {
        get
        {
            lock (_gate)
                return _resultTime;
        }
    }

    /// <summary>Runs the operation unless it's running or has succeeded recently. After a failure, the next call runs it again.</summary>
    /// <param name="isUrgent">Whether to run the operation even if it has succeeded recently.</param>
    public Task EnsureFreshAsync(bool isUrgent = false)
    {
        lock (_gate)
        {
            var isRunning = _lastRun is { IsCompleted: false };
            var isFresh = !isUrgent && _lastRun is { IsCompletedSuccessfully: true } && time.GetElapsedTime(_completedAt) < _cooldown;
            if (!isRunning && !isFresh)
                _lastRun = Task.Run(RunAsync);
            return _lastRun!;
        }
    }

    private async Task RunAsync()
    {
        var startTime = time.GetUtcNow();
        var startedAt = time.GetTimestamp();
        await work();
        var cooldown = time.GetElapsedTime(startedAt) * CooldownFactor;
        lock (_gate)
        {
            _resultTime = startTime;
            _completedAt = time.GetTimestamp();
            _cooldown = cooldown > minCooldown ? cooldown : minCooldown;
        }
    }
}
