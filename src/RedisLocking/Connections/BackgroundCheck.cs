namespace RedisLocking.Connections;

/// <summary>
/// Runs a check on the thread pool whenever it's requested. Checks never overlap: all requests that arrive while a check is running are combined
/// into one additional check.
/// </summary>
/// <param name="check">The check. Its cancellation token is canceled when this object is disposed. If it throws, later checks still run.</param>
internal sealed class BackgroundCheck(Func<CancellationToken, Task> check) : IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private Task? _running;
    private bool _isRequested;

    /// <summary>Returns a task that completes when no check is running or requested.</summary>
    public Task WaitUntilIdleAsync() => Volatile.Read(ref _running) ?? Task.CompletedTask;

    /// <summary>Starts a check, or schedules another one if a check is running.</summary>
    public void Request()
    {
        lock (_gate)
        {
            _isRequested = true;
            _running ??= RunAsync();
        }
    }

    /// <summary>Returns whether another check was requested, and clears that request. The running check calls this method to handle it instead.</summary>
    public bool TakeRequest()
    {
        lock (_gate)
        {
            var wasRequested = _isRequested;
            _isRequested = false;
            return wasRequested;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await WaitUntilIdleAsync().ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        // Yield, because the caller holds the gate and must assign _running before this loop can clear it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (TryStartNextCheck())
            await check(_closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool TryStartNextCheck()
    {
        lock (_gate)
        {
            var shouldRun = _isRequested && !_closing.IsCancellationRequested;
            _isRequested = false;
            if (!shouldRun)
                _running = null;
            return shouldRun;
        }
    }
}
