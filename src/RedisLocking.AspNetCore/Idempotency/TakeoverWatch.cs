using RedisLocking.Core.Migration;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Decides when a request without a fence must stop after it has lost the lock of its key. If a fault caused the loss, a started handler continues until
/// a duplicate request has taken over the key, because stopping it halfway would make the retry repeat what it has already done, such as a charge.
/// </summary>
internal sealed class TakeoverWatch : IDisposable
{
    // Limits how long the handler overlaps with a duplicate. Only requests that have lost their lock poll.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly IAnswerStore _responseStore;
    private readonly LockName _recordName;
    private readonly ILockLease _lease;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _keyLost = new(); // Never disposed, because another thread may be about to cancel it.
    private Stage _stage;
    private volatile bool _isDisposed;

    public TakeoverWatch(IAnswerStore responseStore, LockName recordName, ILockLease lease, TimeProvider time)
    {
        _responseStore = responseStore;
        _recordName = recordName;
        _lease = lease;
        _time = time;

        // The execution context flows, because a database store can select its tenant from the current request. The registration outlasts this
        // instance, because the response can still be stored in the background.
        lease.Lost.Register(static watch => ((TakeoverWatch)watch!).OnLeaseLost(), this);
    }

    private enum Stage
    {
        BeforeHandler,
        HandlerStarted,
        LostBeforeHandler,
    }

    /// <summary>Gets a cancellation token that is canceled when the request must stop.</summary>
    public CancellationToken KeyLost => _keyLost.Token;

    /// <summary>Records that the handler is about to run. Returns false if the lock was lost before the handler first started.</summary>
    public bool TryStartHandler() => TryEnter(Stage.HandlerStarted);

    /// <summary>Stops polling.</summary>
    public void Dispose() => _isDisposed = true;

    private bool TryEnter(Stage stage)
    {
        var previous = Interlocked.CompareExchange(ref _stage, stage, Stage.BeforeHandler);
        return previous is Stage.BeforeHandler || previous == stage;
    }

    private void OnLeaseLost()
    {
        var isBeforeHandler = TryEnter(Stage.LostBeforeHandler);

        // A forced release, MaxHold, and a shutdown are meant to stop the handler. For a third-party lease, the cause is unknown.
        var isFault = _lease.FindProviderLease() is { IsLossUnintended: true };
        if (isBeforeHandler || !isFault)
            _keyLost.Cancel();
        else
            _ = Task.Run(PollAsync); // The threads that signal a loss must not run the store's code.
    }

    private async Task PollAsync()
    {
        while (!_isDisposed)
        {
            // A failed read doesn't show a takeover, so the handler continues, and the next poll tries again.
            var check = IsTakenOverAsync();
            await ((Task)check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isTakenOver = check is { IsCompletedSuccessfully: true, Result: true };

            // A lost lease no longer signals its MaxHold, which must still limit the handler.
            if (isTakenOver || _lease.FindProviderLease() is { HasMaxHoldElapsed: true })
            {
                await _keyLost.CancelAsync().ConfigureAwait(false);
                return;
            }

            await Task.Delay(PollInterval, _time).ConfigureAwait(false);
        }
    }

    private async Task<bool> IsTakenOverAsync()
    {
        var record = await _responseStore.FindAsync(_recordName, CancellationToken.None).ConfigureAwait(false);
        return record?.Token > _lease.FencingToken;
    }
}
