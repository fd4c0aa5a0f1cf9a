using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Stores;

/// <summary>
/// Runs cleanup steps, which release a lease or remove an idempotency record, and retries them in the background if the store is unavailable. The lease or
/// record would otherwise block other callers until it expires.
/// </summary>
internal sealed class Cleanups(TimeProvider time, ILogger<Cleanups> logger) : IHostedLifecycleService, IDisposable
{
    /// <summary>The maximum number of pending cleanups. Leases and records are counted separately, so records can't displace a release.</summary>
    public const int MaxPending = 10_000;

    // A failover takes seconds, so retry quickly at first. During a longer outage, retry less often.
    private static readonly TimeSpan ShortRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongRetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortOutageDuration = TimeSpan.FromMinutes(2);

    // How long shutdown waits for pending cleanups. It's measured with the system clock, because an injected clock might be frozen.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    private readonly ThrottledLogger _logger = new(logger, time);
    private readonly Lock _gate = new();
    private readonly Dictionary<object, Task> _leaseCleanups = [];
    private readonly Dictionary<object, Task> _recordCleanups = [];
    private readonly CancellationTokenSource _stopped = new();

    /// <summary>Removes an idempotency record. If the store is unavailable, the step is retried in the background.</summary>
    /// <param name="description">The step, as the subject of a sentence in the log.</param>
    /// <param name="ttl">The time after which the record has expired.</param>
    /// <param name="step">The step, which must be idempotent.</param>
    public async Task RunForRecordAsync(string description, TimeSpan ttl, Func<Task> step)
    {
        // Removals of records aren't deduplicated, so each one gets a unique key.
        var succeeded = await TryAsync(step);
        if (!succeeded)
            Schedule(_recordCleanups, key: new object(), description, ttl, step);
    }

    /// <summary>Runs a step that can release a lease. If the store is unavailable, the step is retried in the background.</summary>
    /// <inheritdoc cref="RetryForLease" path="/param"/>
    public async Task RunForLeaseAsync(object key, string description, TimeSpan ttl, Func<Task> step)
    {
        var succeeded = await TryAsync(step);
        if (!succeeded)
            RetryForLease(key, description, ttl, step);
    }

    /// <summary>
    /// Retries a failed step in the background until it succeeds, the TTL elapses or the service stops. Does nothing if a cleanup with an equal key is
    /// already pending. If <see cref="MaxPending"/> cleanups are pending, it only logs a warning.
    /// </summary>
    /// <param name="key">Identifies the cleanup. For a release, it's the handle of the lease.</param>
    /// <param name="description">The step, as the subject of a sentence in the log.</param>
    /// <param name="ttl">The time after which the lease has expired.</param>
    /// <param name="step">The step, which must be idempotent.</param>
    public void RetryForLease(object key, string description, TimeSpan ttl, Func<Task> step) => Schedule(_leaseCleanups, key, description, ttl, step);

    // All requests have completed by now, and the connections are still open.
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        var pendingCleanups = Task.WhenAll(GetPending());
        await pendingCleanups.WaitAsync(ShutdownTimeout, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var remaining = GetPending().Count(cleanup => !cleanup.IsCompleted);
        if (remaining > 0)
            _logger.CleanupsPending(remaining);
        await _stopped.CancelAsync();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _stopped.Dispose();

    private static async Task<bool> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception failure) when (failure is LockUnavailableException or ObjectDisposedException || StoreConnection.IsUnavailable(failure))
        {
            return false;
        }
    }

    private Task[] GetPending()
    {
        lock (_gate)
            return [.. _leaseCleanups.Values, .. _recordCleanups.Values];
    }

    private void Schedule(Dictionary<object, Task> pending, object key, string description, TimeSpan ttl, Func<Task> step)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool hasCapacity;
        lock (_gate)
        {
            if (pending.ContainsKey(key))
                return;
            hasCapacity = pending.Count < MaxPending;
            if (hasCapacity)
                pending.Add(key, completion.Task);
        }

        if (!hasCapacity)
        {
            _logger.CleanupAbandoned(description);
            return;
        }

        _logger.CleanupRetrying(description);

        // The retries run in the background. Shutdown waits for them through the task in the dictionary.
        _ = RetryAsync(description, ttl, step).ContinueWith(_ => RemoveFromPending(), TaskScheduler.Default);

        void RemoveFromPending()
        {
            lock (_gate)
                pending.Remove(key);
            completion.SetResult();
        }
    }

    private async Task RetryAsync(string description, TimeSpan ttl, Func<Task> step)
    {
        var startedAt = time.GetTimestamp();
        var stopped = _stopped.Token;
        for (var elapsed = time.GetElapsedTime(startedAt); elapsed < ttl; elapsed = time.GetElapsedTime(startedAt))
        {
            var delay = elapsed < ShortOutageDuration ? ShortRetryDelay : LongRetryDelay;
            await Task.Delay(delay, time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopped.IsCancellationRequested)
                return;

            var succeeded = await TryAsync(step);
            if (succeeded)
            {
                _logger.CleanupDone(description);
                return;
            }
        }

        _logger.CleanupAbandoned(description);
    }
}
