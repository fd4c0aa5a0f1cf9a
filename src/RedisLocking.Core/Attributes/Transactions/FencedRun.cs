namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Runs the handler of a fenced endpoint or message in a new transaction.</summary>
/// <param name="work">Begins the transaction.</param>
/// <param name="scope">The services of the handler.</param>
/// <param name="outer">The open transaction of another database in the same scope.</param>
internal sealed class FencedRun(IFencedWork work, IServiceProvider scope, OpenTransaction? outer = null)
{
    private TransactionFlow? _flow;

    /// <summary>Begins and guards the transaction, and calls the handler. It is rolled back unless the handler calls <see cref="CommitAsync"/>.</summary>
    /// <param name="guard">The lease that guards it. Null if only nested requests do.</param>
    /// <param name="other">Another lease, whose loss also prevents the commit.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="cancellationToken">Cancels the begin and the guard.</param>
    /// <exception cref="LockLostException">Nothing is committed.</exception>
    /// <exception cref="LockUnavailableException">The database failed, and the request may be repeated.</exception>
    public async Task<TResult> RunAsync<TResult>(ILockLease? guard, ILockLease? other, Func<Task<TResult>> handler, CancellationToken cancellationToken)
    {
        if (guard is not null)
            TransactionFlow.ThrowIfGuardsOtherScope(work, guard);

        try
        {
            return await work.RunAsync(scope, RunGuardedAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (_flow is null && guard is not null && DatabaseErrors.IsOutage(failure))
        {
            throw OpenTransaction.Unavailable(guard, failure);
        }
        catch (Exception failure) when (_flow?.Transaction.FindLossBehind(failure) is { } lost)
        {
            throw new LockLostException(lost.Name, $"The lease of lock '{lost.Name}' was lost while its request was handled. Nothing is committed.", failure);
        }
        finally
        {
            if (_flow is not null && outer is null)
                await _flow.Transaction.Kept.ReleaseAsync().ConfigureAwait(false);
            _flow?.End();
            if (_flow?.Transaction is { } ended)
                await ended.LaterWork.EndAsync(ended.HasCommitted).ConfigureAwait(false);
        }

        async Task<TResult> RunGuardedAsync(IFencedTransaction database)
        {
            var flow = _flow = TransactionFlow.Enter(new OpenTransaction(work, database, scope, outer));
            try
            {
                if (guard is not null)
                    await flow.Transaction.DependOnAsync(guard, guards: true, cancellationToken).ConfigureAwait(false);
                if (other is not null)
                    await flow.Transaction.DependOnAsync(other, guards: false, cancellationToken).ConfigureAwait(false);
                return await handler().ConfigureAwait(false);
            }
            finally
            {
                await flow.CloseAsync().ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="IAnswerMarker.MarkAsync"/>
    public Task MarkAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken) => _flow!.Transaction.MarkAsync(outcomeUnknown, cancellationToken);

    /// <inheritdoc cref="OpenTransaction.CommitAsync"/>
    public async Task CommitAsync(AnswerToKeep? answer, CancellationToken cancellationToken)
    {
        await _flow!.CloseAsync().ConfigureAwait(false);
        await _flow.Transaction.CommitAsync(answer, cancellationToken).ConfigureAwait(false);
    }
}
