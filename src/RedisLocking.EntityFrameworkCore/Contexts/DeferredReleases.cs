using Microsoft.EntityFrameworkCore.Update;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Fence;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Defers the release of a completed request's lease until the context's open transaction has ended and its changes are saved.</summary>
/// <remarks>In the meantime, a later request can borrow the lease instead of acquiring the lock again.</remarks>
internal sealed class DeferredReleases(ContextState state, ContextFence fence)
{
    // The leases whose release is deferred until the context's next save. Those that wait for a transaction are in its OuterTransaction.
    private DeferredLeaseSet? _saveLeases;

    // The commit of the changes that completed requests have left unsaved.
    private PendingCommit? _commitOfUnsaved;

    /// <summary>Returns the sets in which a lease that no request is using waits for the context's transaction or save.</summary>
    public IEnumerable<DeferredLeaseSet> GetLenders()
    {
        // A context that has joined another context's transaction defers its leases to that context.
        var transaction = state.OpenTransaction?.Owner ?? state.LatestTransaction;
        if (transaction?.DeferredLeases is { HasFreeLease: true } transactionLeases)
            yield return transactionLeases;
        if (_saveLeases is { HasFreeLease: true } saveLeases)
            yield return saveLeases;
    }

    /// <summary>Returns the commit of the work that a completing request leaves in the context.</summary>
    public PendingCommit GetPendingCommit()
    {
        if (fence.Entities.HasUnsaved)
            return _commitOfUnsaved ??= new PendingCommit();

        return PendingCommit.ForTransaction(state.LatestTransaction);
    }

    /// <summary>Detects whether a request of the context's scope changes a tracked entity without calling EF Core, and leaves it for a later save.</summary>
    public void WatchForChanges(RunningRequest request, List<IUpdateEntry> changedBefore)
    {
        if (state.ExistingHistory is not { IsCurrent: true } history || HeldLock.From(request).Count == 0)
            return;

        var priorChanges = new PriorChanges(state.Context, changedBefore);
        request.OnCompleting(() =>
        {
            lock (state.Requests.Gate)
            {
                // A request that has used the context has its own callback. Any other running request might have made the changes.
                var isUsed = state.Requests.IsUsedByOtherFlow_NeedsLock();
                if (!isUsed && request is { HasEnded: true, HasOutlivedCaller: false } && history.IsCurrent && priorChanges.HasLaterChanges())
                    OnRequestCompleted_NeedsLock(request, ContextOwnership.Possible, state.OpenTransaction);
            }
        });
    }

    public void OnRequestAbandoned_NeedsLock(RunningRequest request)
    {
        fence.Changes.OnRequestAbandoned(request);
        (request.Transactions as ScopeContexts)?.OnRequestCompleted(request, state, this);
    }

    public void OnRequestCompleted_NeedsLock(RunningRequest request, ContextOwnership ownership, OuterTransaction? openTransaction)
    {
        var scope = request.Transactions as ScopeContexts;
        fence.WarnOfOpenConnection(request);
        var isInTransactionScope = fence.TransactionTracker.Latest is { DriverTransaction: null, IsOpen: true };
        var hasUnsaved = fence.Changes.OnRequestCompleted(request, ownership, hasTransaction: openTransaction is not null || isInTransactionScope);
        scope?.OnRequestCompleted(request, state, this);
        if (!request.OwnsLease)
            return;

        var transactionLeases = openTransaction?.Owner?.DeferredLeases;
        if (transactionLeases is not null)
            request.DeferReleaseTo(transactionLeases);
        if (state.FindTransactionLeases() is { } leftOpen)
            ParallelTransactionCheck.OnTransactionLeftOpen(request, state, leftOpen, ownership);

        // Don't wait for a save if the handler has thrown. Its changes are rarely saved, and the caller might retry in another scope.
        var awaitsSave = hasUnsaved && request.Failure is null;

        // A request that is already waiting for an abandoned handler can't borrow its lease, and its scope saves only after that wait.
        if (awaitsSave && request.HasOutlivedCaller)
            awaitsSave = !scope!.HasWaiterFor(request);
        if (awaitsSave)
            _saveLeases = DeferredLeaseSet.OnRequestLeftChanges(request, _saveLeases, transactionLeases);
        else if (_saveLeases is { HasEnded: false } saveLeases)
            _ = saveLeases.OnRequestLeftNoChangesAsync(state.FindTransactionLeases());
    }

    /// <summary>Reports a successful save to the fence, and to the leases whose release was deferred for it.</summary>
    public Task AfterSaveAsync()
    {
        fence.OnSaved();

        // An abandoned handler might be completing on another thread, and deferring its release for the changes that were just saved.
        DeferredLeaseSet? saveLeases;
        lock (state.Requests.Gate)
        {
            saveLeases = _saveLeases;
            if (!fence.Entities.HasUnsaved)
                OnNoUnsavedChanges();
        }

        return saveLeases is { HasEnded: false } ? saveLeases.OnSavedAsync(state.FindTransactionLeases()) : Task.CompletedTask;
    }

    public void Reset()
    {
        _ = _saveLeases?.ReleaseAsync();
        OnNoUnsavedChanges();
        _saveLeases = null;
    }

    private void OnNoUnsavedChanges()
    {
        _commitOfUnsaved?.OnSaved(state.LatestTransaction);
        _commitOfUnsaved = null;
    }
}
