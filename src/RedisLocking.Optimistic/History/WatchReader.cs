using RedisLocking.Elections;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Reads changes for all watches of a store, using one subscription and one call at a time. It runs while there are watches, and never
/// waits for a consumer.
/// </summary>
/// <param name="scan">A delegate that reads a page of changes.</param>
/// <param name="createSignal">A delegate that creates the signal for new changes. Its channel is known only after the first reply from Redis.</param>
internal sealed class WatchReader(Func<ChangeQuery, Task<ChangeScan>> scan, Func<LeaderChangeSignal> createSignal) : IDisposable
{
    private const int PageSize = 100;

    // The approximate memory that a change uses in addition to its key and value.
    private const int BytesPerChange = 256;

    private readonly Lock _gate = new();
    private readonly HashSet<Watch> _watches = [];
    private readonly WatchScheduler _scheduler = new();
    private readonly TaskCompletionSource _closed = NewSignal();
    private TaskCompletionSource? _idle;
    private bool _isRunning;
    private long _bytesRead;

    /// <summary>Adds a watch, which the caller must <see cref="Remove"/>.</summary>
    public Watch Add(KeyRange range, ChangePosition after)
    {
        var watch = new Watch(range, after);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed.Task.IsCompleted, this);
            _watches.Add(watch);
        }

        return watch;
    }

    /// <inheritdoc cref="Watch.TakeAsync"/>
    public Task<ChangePage?> TakeAsync(Watch watch)
    {
        lock (_gate)
        {
            var page = watch.TakeAsync();
            if (watch is { IsWaiting: true, Stage: not WatchStage.Current })
                Wake_NeedsGate();
            return page;
        }
    }

    public void Remove(Watch watch)
    {
        lock (_gate)
        {
            var removed = _watches.Remove(watch);
            if (removed && _watches.Count == 0)
                _idle?.TrySetResult();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _closed.TrySetResult();
            Fail_NeedsGate([.. _watches], new ObjectDisposedException(GetType().FullName));
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Wake_NeedsGate()
    {
        _idle?.TrySetResult();
        if (_isRunning)
            return;

        // Don't flow the execution context, because the reader doesn't belong to the watch that starts it.
        _isRunning = true;
        ThreadPool.UnsafeQueueUserWorkItem(static reader => _ = reader.RunAsync(), this, preferLocal: false);
    }

    private async Task RunAsync()
    {
        LeaderChangeSignal? signal = null;
        try
        {
            Task? changeSignaled = null;
            while (true)
            {
                // Changes that are made after this call complete the task, so none is missed between a read and the wait.
                var isChangeSignaled = changeSignaled is null or { IsCompleted: true };
                if (isChangeSignaled && signal is not null)
                    changeSignaled = await signal.NextAsync().ConfigureAwait(false);
                var chosen = ChooseWatches(isChangeSignaled, out var idle);
                if (chosen is null)
                    return;

                if (idle is not null)
                {
                    await Task.WhenAny(idle, changeSignaled ?? idle, _closed.Task).ConfigureAwait(false);
                    continue;
                }

                var read = await TryReadAsync(chosen).ConfigureAwait(false);
                if (read is not null)
                {
                    signal ??= createSignal();
                    if (read.NextExpiration is { } timeToExpiration)
                        signal.WakeIn(timeToExpiration);
                }
                else if (changeSignaled is not null)
                {
                    await Task.WhenAny(changeSignaled, _closed.Task).ConfigureAwait(false);
                }
            }
        }
        catch (Exception failure)
        {
            lock (_gate)
            {
                Fail_NeedsGate([.. _watches], failure);
                _isRunning = false;
            }
        }
        finally
        {
            if (signal is not null)
                await signal.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Chooses the watches for the next read, or returns null if the reader has stopped. If there is nothing to read, idle completes when
    // that might have changed.
    private List<Watch>? ChooseWatches(bool isChangeSignaled, out Task? idle)
    {
        lock (_gate)
        {
            foreach (var watch in _watches.Where(watch => isChangeSignaled && watch.Stage == WatchStage.Current))
                watch.Stage = WatchStage.Due;
            var chosen = _scheduler.ChooseNext(_watches);
            _idle = chosen.Count == 0 ? NewSignal() : null;
            idle = _idle?.Task;
            _isRunning = _watches.Count > 0;
            return _isRunning ? chosen : null;
        }
    }

    // Only this loop advances a watch, so its cursor is unchanged when the reply arrives. Returns null if the read failed.
    private async Task<ChangeScan?> TryReadAsync(List<Watch> chosen)
    {
        List<Watch> starting;
        lock (_gate)
            starting = [.. _watches.Where(watch => !watch.HasStarted)];
        try
        {
            var query = new ChangeQuery([.. chosen.Select(watch => (watch.Range, watch.Cursor))], PageSize)
            {
                OtherWitnesses = [.. chosen.Select(watch => watch.WitnessAhead)],
                IsForWatches = true,
                IncludesNewest = chosen.Exists(watch => !watch.HasStarted && watch.Cursor.Witness is null),
            };
            var read = await scan(query).ConfigureAwait(false);
            Deliver(read, chosen);
            return read;
        }
        catch (StoreUnavailableException rejection)
            when (rejection.InnerException is StoreFailure { IsPermanent: true } && chosen.Count > 1 && !_closed.Task.IsCompleted)
        {
            // A single entry might have caused the error. Split the read, so that only the watches of that entry fail.
            var middle = chosen.Count / 2;
            var first = await TryReadAsync(chosen[..middle]).ConfigureAwait(false);
            var second = await TryReadAsync(chosen[middle..]).ConfigureAwait(false);
            return second ?? first;
        }
        catch (Exception failure)
        {
            // A watch that has already started waits until Redis is available again.
            var isOutage = failure is StoreUnavailableException { InnerException: not StoreFailure { IsPermanent: true } };
            lock (_gate)
                Fail_NeedsGate(isOutage ? starting : chosen, failure);
            return null;
        }
    }

    private void Deliver(ChangeScan read, List<Watch> chosen)
    {
        lock (_gate)
        {
            _bytesRead += read.Changes.Sum(change => BytesPerChange + change.Key.Length + (change.Entry?.Value.Length ?? 0));
            foreach (var watch in chosen.Where(_watches.Contains))
                watch.Advance(read, _bytesRead);
            _watches.RemoveWhere(watch => watch.Failure is not null);
            foreach (var watch in _watches)
                watch.PauseIfSlow(_bytesRead);
        }
    }

    private void Fail_NeedsGate(List<Watch> watches, Exception failure)
    {
        foreach (var watch in watches)
        {
            if (_watches.Remove(watch))
                watch.Fail(failure);
        }
    }
}
