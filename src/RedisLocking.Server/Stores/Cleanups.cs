using System.Collections.Concurrent;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Stores;

/// <summary>Repeats a release, or the removal of a record, that has failed in an outage. Otherwise it would block others until it expires.</summary>
internal sealed class Cleanups(TimeProvider time, ILogger<Cleanups> logger) : IHostedLifecycleService, IDisposable
{
    private const int MostAtOnce = 10_000;

    // A failover takes seconds. A longer outage need not get a call for each cleanup every second.
    private static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(1), LongPause = TimeSpan.FromSeconds(10), ShortOutage = TimeSpan.FromMinutes(2);

    // It is real time, because an injected clock may stand still.
    private static readonly TimeSpan LastChance = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Task, bool> _open = [];
    private readonly CancellationTokenSource _stopped = new();

    /// <summary>Runs the step now. If the store does not answer, the step is repeated in the background.</summary>
    /// <inheritdoc cref="Repeat" path="/param"/>
    public async Task RunAsync(string what, TimeSpan lasts, Func<Task> step)
    {
        if (!await TryAsync(step))
            Repeat(what, lasts, step);
    }

    /// <summary>Repeats a step that has failed, until the store answers.</summary>
    /// <param name="what">The step, as the subject of a sentence in the log.</param>
    /// <param name="lasts">After this time, what the step removes has expired.</param>
    /// <param name="step">It must be harmless to run it several times.</param>
    public void Repeat(string what, TimeSpan lasts, Func<Task> step)
    {
        if (_open.Count >= MostAtOnce)
        {
            logger.CleanupGivenUp(what);
            return;
        }

        logger.CleanupRepeated(what);
        var repeating = RepeatAsync(what, lasts, step);
        _open[repeating] = true;
        _ = repeating.ContinueWith(done => _open.TryRemove(done, out _), TaskScheduler.Default);
    }

    // All requests have ended by now, and the connections are still open.
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_open.Keys).WaitAsync(LastChance, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_open.IsEmpty)
            logger.CleanupsLeft(_open.Count);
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

    private async Task RepeatAsync(string what, TimeSpan lasts, Func<Task> step)
    {
        var (began, stopped) = (time.GetTimestamp(), _stopped.Token);
        while (time.GetElapsedTime(began) is var elapsed && elapsed < lasts)
        {
            await Task.Delay(elapsed < ShortOutage ? ShortPause : LongPause, time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopped.IsCancellationRequested)
                return;
            if (await TryAsync(step))
            {
                logger.CleanupDone(what);
                return;
            }
        }

        logger.CleanupGivenUp(what);
    }
}
