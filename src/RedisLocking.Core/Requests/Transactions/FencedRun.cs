using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Runs the handler of a fenced endpoint or message in a new transaction.</summary>
/// <remarks>A lease guards the transaction if the database checks its fencing token in that transaction.</remarks>
/// <param name="work">The fencing implementation that begins the transaction.</param>
/// <param name="scope">The service scope of the handler.</param>
/// <param name="outer">The open transaction on another database in the same scope, if any.</param>
internal sealed class FencedRun(IFencedWork work, IServiceProvider scope, OpenTransaction? outer = null)
{
    // Represents the handler as a nested request. The transaction is attached to that request, so it's visible to the handler, but not to the code that
    // IFencedWork runs before and after the handler.
    private RunningRequest? _handlerRequest;

    private OpenTransaction? Transaction => _handlerRequest?.Transaction;

    private bool HasTransactionBegun => _handlerRequest is not null;

    /// <summary>
    /// Begins and guards the transaction, and calls the handler. The transaction is rolled back unless the handler calls <see cref="CommitAsync"/>.
    /// </summary>
    /// <param name="guard">The lease that guards the transaction, or null if only nested requests guard it.</param>
    /// <param name="additionalLease">Another lease, whose loss also prevents the commit.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="cancellationToken">A token that cancels the start of the transaction and the guard.</param>
    /// <exception cref="LockLostException">A lease was lost or rejected. Nothing is committed.</exception>
    /// <exception cref="LockUnavailableException">The database failed, and the request can be retried.</exception>
    public async Task<TResult> RunAsync<TResult>(
        ILockLease? guard, ILockLease? additionalLease, Func<Task<TResult>> handler, CancellationToken cancellationToken)
    {
        if (guard is not null)
            ThrowIfGuardsOtherScope(guard);

        try
        {
            return await work.RunAsync(scope, RunGuardedAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (!HasTransactionBegun && guard is not null && DatabaseErrors.IsOutage(failure))
        {
            throw OpenTransaction.CreateUnavailableException(guard, failure);
        }
        catch (Exception failure) when (Transaction?.FindCausingLoss(failure) is { } lost)
        {
            throw new LockLostException(
                lost.Name, $"The lease on lock '{lost.Name}' was lost while the request was being handled. The transaction was not committed.", failure);
        }
        finally
        {
            if (Transaction is { } completedTransaction)
            {
                // The handler's request completes last, so that a task that outlives the handler encounters neither the transaction nor its locks.
                await _handlerRequest!.RunAsync(() => ReleaseLeasesIfOutermostAsync(completedTransaction)).ConfigureAwait(false);
                await completedTransaction.AfterCommitCallbacks.CompleteAsync(completedTransaction.HasCommitted).ConfigureAwait(false);
            }
        }

        async Task<TResult> RunGuardedAsync(IFencedTransaction database)
        {
            var transaction = new OpenTransaction(work, database, scope, outer);
            _handlerRequest = new RunningRequest(nameof(handler));
            _handlerRequest.Join(transaction);
            _handlerRequest.Enter();
            try
            {
                if (guard is not null)
                    await transaction.DependOnAsync(guard, isGuard: true, cancellationToken).ConfigureAwait(false);
                if (additionalLease is not null)
                    await transaction.DependOnAsync(additionalLease, isGuard: false, cancellationToken).ConfigureAwait(false);
                return await handler().ConfigureAwait(false);
            }
            finally
            {
                await _handlerRequest.WaitForNestedAsync().ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="OpenTransaction.MarkOutcomeUnknownAsync"/>
    public Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken) =>
        Transaction!.MarkOutcomeUnknownAsync(outcomeUnknown, cancellationToken);

    /// <inheritdoc cref="OpenTransaction.OnInputRejected"/>
    public async Task OnInputRejectedAsync()
    {
        await _handlerRequest!.WaitForNestedAsync().ConfigureAwait(false);
        Transaction!.OnInputRejected();
    }

    /// <summary>Waits for the nested requests that are still running, and then writes the stored response, if there is one, and commits.</summary>
    /// <inheritdoc cref="OpenTransaction.CommitAsync"/>
    public async Task CommitAsync(AnswerToKeep? response, CancellationToken cancellationToken)
    {
        await _handlerRequest!.WaitForNestedAsync().ConfigureAwait(false);
        await Transaction!.CommitAsync(response, cancellationToken).ConfigureAwait(false);
    }

    // Transactions on different databases in one scope share their deferred leases, which must be held until the outermost one completes.
    private Task ReleaseLeasesIfOutermostAsync(OpenTransaction transaction) =>
        outer is null ? transaction.DeferredLeases.ReleaseAsync() : Task.CompletedTask;

    // A second transaction with the same guard would deadlock: it would wait for the first one, which is waiting for it.
    private void ThrowIfGuardsOtherScope(ILockLease lease)
    {
        foreach (var request in RunningRequest.InCurrentFlow())
        {
            var otherTransaction = request.Transaction?.Find(work);
            if (otherTransaction is null)
                continue;

            var guard = lease.Flatten().FirstOrDefault(otherTransaction.IsGuardedBy);
            if (guard is not null)
                throw new LockHeldByFlowException(guard.Name, "It guards an open transaction of another scope. Send the fenced request in that scope.");
        }
    }
}
