using RedisLocking.Elections;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Reads changes for all watches of a store, using one subscription and one call at a time. It runs while there are watches, and never
/// waits for a consumer. A watch is the position of one consumer in the changes of a key range.
/// </summary>
/// <param name="scan">A delegate that reads a page of changes.</param>
/// <param name="createSignal">A delegate that creates the signal for new changes. Its channel is known only after the first reply from Redis.</param>
internal sealed class WatchReader(Func<ChangeQuery, Task<ChangeScan>> scan, Func<ChangeSignal> createSignal) : IDisposable
{
    private const int PageSize = 100;

    // The approximate memory that a change uses in addition to its key and value.
    private const int BytesPerChange = 256;

    private readonly Lock _gate = new();
    private readonly HashSet<Watch> _watches = [];
    private readonly WatchScheduler _scheduler = new();
    private readonly TaskCompletionSource _closed = NewSignal();

    // Set while the reader has nothing to read. It's completed when a consumer needs a read, or when the last watch is removed.
    private TaskCompletionSource? _wakeup;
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
                _wakeup?.TrySetResult();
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
        _wakeup?.TrySetResult();
        if (_isRunning)
            return;

        // Don't flow the execution context, because the reader doesn't belong to the watch that starts it.
        _isRunning = true;
        ThreadPool.UnsafeQueueUserWorkItem(static reader => _ = reader.RunAsync(), this, preferLocal: false);
    }

    private async Task RunAsync()
    {
        ChangeSignal? signal = null;
        try
        {
            // Completes when the history might have changed. It's null until a read has succeeded, because the signal doesn't exist before.
            Task? nextChange = null;
            while (true)
            {
                var mayHaveChanges = nextChange is null || nextChange.IsCompleted;
                if (mayHaveChanges && signal is not null)
                {
                    // Get the task before the read. Any later change completes it, so none is missed between the read and the wait.
                    nextChange = await signal.NextAsync().ConfigureAwait(false);
                }

                var step = ChooseNextStep(mayHaveChanges);
                if (step.Action == ReaderAction.Stop)
                    return;

                if (step.Action == ReaderAction.Wait)
                {
                    await WaitForWorkAsync(step.Wakeup, nextChange).ConfigureAwait(false);
                    continue;
                }

                var result = await TryReadAsync(step.Watches).ConfigureAwait(false);
                if (result is not null)
                {
                    signal ??= createSignal();
                    if (result.NextExpiration is { } timeToExpiration)
                        signal.WakeIn(timeToExpiration);
                }
                else if (nextChange is not null)
                {
                    // After a failed read, wait for the next signal before retrying.
                    await Task.WhenAny(nextChange, _closed.Task).ConfigureAwait(false);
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

    private ReaderStep ChooseNextStep(bool mayHaveChanges)
    {
        lock (_gate)
        {
            // Watches that were up to date (Current) now need another read (Due).
            if (mayHaveChanges)
            {
                foreach (var watch in _watches.Where(watch => watch.Stage == WatchStage.Current))
                    watch.Stage = WatchStage.Due;
            }

            var chosen = _scheduler.ChooseNext(_watches);
            _wakeup = chosen.Count == 0 ? NewSignal() : null;
            _isRunning = _watches.Count > 0;
            if (!_isRunning)
                return new ReaderStep(ReaderAction.Stop, Watches: [], Wakeup: Task.CompletedTask);
            if (_wakeup is not null)
                return new ReaderStep(ReaderAction.Wait, Watches: [], _wakeup.Task);
            return new ReaderStep(ReaderAction.Read, chosen, Wakeup: Task.CompletedTask);
        }
    }

    private Task<Task> WaitForWorkAsync(Task wakeup, Task? nextChange) =>
        nextChange is null ? Task.WhenAny(wakeup, _closed.Task) : Task.WhenAny(wakeup, nextChange, _closed.Task);

    // Reads a page for the watches and delivers it. Returns null if the read failed. Only RunAsync advances a watch, so the cursors are
    // unchanged when the reply arrives.
    private async Task<ChangeScan?> TryReadAsync(List<Watch> chosen)
    {
        List<Watch> notStarted;
        lock (_gate)
            notStarted = [.. _watches.Where(watch => !watch.HasStarted)];
        try
        {
            // A witness is a change that Redis must still have, unless it has lost data. A new watch without one uses the newest change.
            var query = new ChangeQuery([.. chosen.Select(watch => (watch.Range, watch.Cursor))], PageSize)
            {
                OtherWitnesses = [.. chosen.Select(watch => watch.WitnessAhead)],
                IsForWatches = true,
                IncludesNewest = chosen.Exists(watch => !watch.HasStarted && watch.Cursor.Witness is null),
            };
            var result = await scan(query).ConfigureAwait(false);
            Deliver(result, chosen);
            return result;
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
            // An outage fails only the watches that haven't started. The others wait until Redis is available again.
            var isOutage = failure is StoreUnavailableException { InnerException: not StoreFailure { IsPermanent: true } };
            lock (_gate)
                Fail_NeedsGate(isOutage ? notStarted : chosen, failure);
            return null;
        }
    }

    private void Deliver(ChangeScan result, List<Watch> chosen)
    {
        lock (_gate)
        {
            _bytesRead += result.Changes.Sum(EstimateBytes);
            foreach (var watch in chosen.Where(_watches.Contains))
                watch.Advance(result, _bytesRead);
            _watches.RemoveWhere(watch => watch.Failure is not null);
            foreach (var watch in _watches)
                watch.PauseIfSlow(_bytesRead);
        }
    }

    private static int EstimateBytes(StoredChange change) => BytesPerChange + change.Key.Length + (change.Entry?.Value.Length ?? 0);

    private void Fail_NeedsGate(List<Watch> watches, Exception failure)
    {
        foreach (var watch in watches)
        {
            if (_watches.Remove(watch))
                watch.Fail(failure);
        }
    }

    private enum ReaderAction
    {
        /// <summary>No watches remain, so the loop exits.</summary>
        Stop,

        /// <summary>There is nothing to read yet.</summary>
        Wait,

        /// <summary>A consumer is waiting for a page.</summary>
        Read,
    }

    /// <summary>Describes the next iteration of the read loop.</summary>
    /// <param name="Action">The action to perform.</param>
    /// <param name="Watches">For <see cref="ReaderAction.Read"/>, the watches to read for.</param>
    /// <param name="Wakeup">For <see cref="ReaderAction.Wait"/>, a task that completes when the step must be chosen again.</param>
    private sealed record ReaderStep(ReaderAction Action, List<Watch> Watches, Task Wakeup);
}
