using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Tracks the locked requests that use a context, and is notified when each of them completes.</summary>
/// <remarks>A request is added when it uses the context. Resolving the context from the container instead could create it before its tenant is known.</remarks>
internal sealed class ContextRequests(ContextState state)
{
    private readonly Dictionary<RunningRequest, ParallelTransactionCheck?> _requests = [];

    // True from the start of a transaction until the call of RegisterUse that reports this start.
    private bool _isTransactionStarting;

    /// <summary>Gets the lock under which requests complete, because a task that outlives its request might still be using the context.</summary>
    public object Gate => _requests;

    private WeakReference<ContextRequests> WeakSelf => field ??= new(this);

    public void OnTransactionStarted() => _isTransactionStarting = true;

    /// <summary>Registers the context with the locked requests of the current async flow.</summary>
    /// <param name="changedEntity">The entity whose state has changed, if that is the use.</param>
    public void RegisterUse(object? changedEntity = null)
    {
        var isTransactionStart = _isTransactionStarting;
        _isTransactionStarting = false;
        if (!state.HasFencingTransactionManager || RunningRequest.Innermost is null)
            return;

        lock (Gate)
        {
            foreach (var request in RunningRequest.InCurrentFlow().Where(request => request.Lease is not null && !_requests.ContainsKey(request)))
            {
                Subscribe_NeedsLock(request, isTransactionStart);
                state.Fenced?.OnFirstUse_NeedsLock(request, changedEntity);
            }
        }

        state.Fenced?.OnUse();
    }

    /// <summary>Reports that a request that has used the context completes, or that its sender has stopped waiting for it.</summary>
    public void OnRequestCompleting(RunningRequest request)
    {
        lock (Gate)
        {
            if (!_requests.ContainsKey(request))
                return;

            // If only the sender has stopped waiting, this method runs again when the handler completes.
            if (request is { HasOutlivedCaller: true, HasEnded: false })
            {
                state.Fenced?.Releases.OnRequestAbandoned_NeedsLock(request);
                return;
            }

            _requests.Remove(request);
            var openTransaction = state.OpenTransaction;

            // If the application has committed through the driver, the deferred leases haven't been released yet.
            if (openTransaction is null)
                _ = state.LatestTransaction?.DeferredLeases.ReleaseAsync();

            if (state.Fenced is { } fenced)
                fenced.Releases.OnRequestCompleted_NeedsLock(request, state.GetOwnership(request), openTransaction);
            else if (openTransaction is not null && !state.IsGuardedBy(request.Lease!))
                request.WarnOfOpenTransaction($"a transaction of {state.Context.GetType().Name}");
        }
    }

    /// <summary>Determines whether a running request outside of the current async flow has used the context.</summary>
    public bool IsUsedByOtherFlow_NeedsLock() => _requests.Keys.Except(RunningRequest.InCurrentFlow()).Any();

    /// <inheritdoc cref="ParallelTransactionCheck.ThrowIfLenderHasEnded"/>
    public void ThrowIfLenderHasEnded()
    {
        lock (Gate)
        {
            foreach (var (request, parallelCheck) in _requests)
            {
                if (parallelCheck is not null && RunningRequest.InCurrentFlow().Contains(request))
                    parallelCheck.ThrowIfLenderHasEnded(state.FindTransactionLeases());
            }
        }
    }

    public void Reset()
    {
        lock (Gate)
        {
            foreach (var request in _requests.Keys)
                RequestContexts.Remove(request, WeakSelf);
            _requests.Clear();
        }
    }

    private void Subscribe_NeedsLock(RunningRequest request, bool isTransactionStart)
    {
        var parallelCheck = ParallelTransactionCheck.Find(request, state);
        if (!isTransactionStart)
            parallelCheck?.ThrowIfInOtherTransaction(state.FindTransactionLeases());

        _requests.Add(request, parallelCheck);
        RequestContexts.Add(request, WeakSelf);

        // This callback can throw, so it must follow the one that notifies the contexts.
        if (parallelCheck is not null)
            request.OnCompleting(() => parallelCheck.ThrowIfTransactionIsLeftOpen(state));
    }
}
