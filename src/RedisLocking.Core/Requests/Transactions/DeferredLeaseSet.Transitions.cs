namespace RedisLocking.Core.Requests.Transactions;

// This part decides when deferred leases are released. Requests, contexts and transactions only report events to it.
//
// State                 Event                                   Next state        The leases
// -------------------   -------------------------------------   ---------------   ---------------------------------------------------
// AwaitingTransaction   A request leaves unsaved changes        (unchanged)       Will pass to the save, which becomes the successor
// AwaitingSave          Saved while a request borrows a lease   SavedWhileLent    Remain, because that request might leave new changes
// SavedWhileLent        A request leaves unsaved changes        AwaitingSave      Remain
// SavedWhileLent        A request leaves no changes             Ended             Pass to the transaction of the save, if it has one
// Either save state     Saved while no lease is borrowed        Ended             Pass to the transaction of the save, if it has one
// Any                   ReleaseAsync                            Ended             Pass to the successor, if there is one
//
// Leases that pass to no other set, or to one that has already ended, are released. Other combinations of state and event have no effect.
internal sealed partial class DeferredLeaseSet
{
    private volatile State _state = State.AwaitingTransaction;

    // The set that inherits the leases. A lease can be required first by a transaction and then by a save, or in the opposite order.
    private DeferredLeaseSet? _successor;

    // These two fields are null in the set of a transaction.
    private ApplicationTransactions? _scope;
    private ITimer? _releaseTimer;

    private enum State
    {
        AwaitingTransaction,
        AwaitingSave,
        SavedWhileLent,
        Ended,
    }

    /// <summary>Gets a value indicating whether the leases were released or passed on. The set then accepts no more leases.</summary>
    public bool HasEnded => _state == State.Ended;

    /// <summary>Gets a value indicating whether the set belongs to a save (<c>SaveChanges</c>) rather than to a transaction.</summary>
    public bool IsForSave => _scope is not null;

    /// <summary>Reports that another set needs the lease of a request, and returns the set that receives it first. A transaction precedes a save.</summary>
    /// <param name="current">The result of the previous call for this request, or null.</param>
    /// <param name="added">The set that also needs the lease.</param>
    public static DeferredLeaseSet OnLeaseNeeded(DeferredLeaseSet? current, DeferredLeaseSet added)
    {
        var recipient = current is { _state: State.AwaitingTransaction } ? current : added;
        var other = recipient == added ? current : added;
        if (other is { _state: State.AwaitingSave or State.SavedWhileLent } && other != recipient)
            recipient._successor = other;
        return recipient;
    }

    /// <summary>Reports that a request completes with unsaved changes in a context of its scope. Returns the set that waits for their save.</summary>
    /// <param name="request">The request.</param>
    /// <param name="save">The result of the previous call for this context, or null.</param>
    /// <param name="transaction">The set of the context's open transaction, or null.</param>
    public static DeferredLeaseSet OnRequestLeftChanges(RunningRequest request, DeferredLeaseSet? save, DeferredLeaseSet? transaction)
    {
        var scope = request.Transactions!;
        if (save is not { HasEnded: false })
            save = CreateForSave(scope, request.Lease!.Ttl ?? LeaseOptions.DefaultTtl);
        save.MoveTo(State.AwaitingSave);

        transaction ??= scope.DeferredLeases;
        if (transaction is not null)
            transaction._successor = save;
        else
            request.DeferReleaseTo(save);
        return save;
    }

    /// <summary>Reports that a request completes without changes that need another save.</summary>
    /// <inheritdoc cref="OnSavedAsync"/>
    public Task OnRequestLeftNoChangesAsync(DeferredLeaseSet? transaction) =>
        _state == State.SavedWhileLent ? CompleteSaveAsync(transaction) : Task.CompletedTask;

    /// <summary>Reports that the changes for which this set waits are saved.</summary>
    /// <param name="transaction">The set of the context's open transaction or <c>TransactionScope</c>, or null.</param>
    public Task OnSavedAsync(DeferredLeaseSet? transaction)
    {
        if (!IsLent)
            return CompleteSaveAsync(transaction);

        MoveTo(State.SavedWhileLent);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Reports that the transaction has completed, or that the save is no longer expected. The leases are released unless another set still needs them.
    /// A borrowed lease is released when it's returned.
    /// </summary>
    public Task ReleaseAsync()
    {
        DeferredLease[] entries;
        lock (_gate)
        {
            entries = [.. _entries];
            _state = State.Ended;
            _entries.Clear();
        }

        _releaseTimer?.Dispose();
        var isInherited = _successor?.TryInherit(entries) is true;
        if (isInherited)
            return Task.CompletedTask;
        return Task.WhenAll(entries.Select(static entry => entry.RemoveUserAsync().AsTask()));
    }

    // The leases are released after the limit at the latest, because a scope can last for hours without saving.
    private static DeferredLeaseSet CreateForSave(ApplicationTransactions scope, TimeSpan limit)
    {
        var save = new DeferredLeaseSet { _state = State.AwaitingSave, _scope = scope };

        // The timer must not capture the async flow of the request that creates it.
        using (ExecutionContext.SuppressFlow())
            save._releaseTimer = scope.Time.CreateTimer(static set => _ = ((DeferredLeaseSet)set!).ReleaseAsync(), save, limit, Timeout.InfiniteTimeSpan);
        scope.Track(save);
        return save;
    }

    private Task CompleteSaveAsync(DeferredLeaseSet? transaction)
    {
        if (transaction is not null)
        {
            // The save isn't committed yet, so its leases pass to the transaction instead of being released.
            transaction._successor = _successor ?? transaction._successor;
            _successor = transaction;
            _scope!.Track(transaction);
        }

        return ReleaseAsync();
    }

    // The timer can end the set at any time, and that state is final.
    private void MoveTo(State state)
    {
        lock (_gate)
        {
            if (!HasEnded)
                _state = state;
        }
    }
}
