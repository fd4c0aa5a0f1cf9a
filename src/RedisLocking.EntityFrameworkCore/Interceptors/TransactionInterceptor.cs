using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports the transactions of a context to its <see cref="ContextState"/>.</summary>
internal sealed class TransactionInterceptor : FenceInterceptor, IDbTransactionInterceptor
{
    public InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result) =>
        Wait(BeforeBeginAsync(eventData.Context, default), result);

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default) =>
        WaitAsync(BeforeBeginAsync(eventData.Context, cancellationToken), result);

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        BeforeCommitAsync(eventData.Context, result, default).GetAwaiter().GetResult();

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(BeforeCommitAsync(eventData.Context, result, cancellationToken));

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        TransactionCommittedAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        var state = ContextState.From(eventData.Context);
        state?.Mark?.LatestWrite?.OnTransactionCommitted(eventData.TransactionId);
        return state?.Transactions.AfterTransactionAsync(hasCommitted: true) ?? Task.CompletedTask;
    }

    public void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData) =>
        TransactionFailedAsync(transaction, eventData).GetAwaiter().GetResult();

    public async Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        if (ContextState.From(eventData.Context) is not { } state)
            return;

        var termination = state.Transactions.DetectTermination(transaction, eventData.Exception);
        await state.Transactions.AfterTransactionAsync(hasCommitted: false).ConfigureAwait(false);
        if (termination is not null)
            throw termination;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RolledBackToSavepointAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task RolledBackToSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        var state = ContextState.From(eventData.Context);
        state?.Guarded?.Writes.OnSaveRolledBack();
        if (state?.Mark?.LatestWrite is { IsRunning: false } write)
            write.OnPossibleRollback();
        return state?.Transactions.AfterRollbackToSavepointAsync() ?? Task.CompletedTask;
    }

    private static async Task BeforeBeginAsync(DbContext? context, CancellationToken cancellationToken)
    {
        if (ContextState.From(context) is not { } state)
            return;

        // Reject the transaction before it begins, because on SQLite, beginning it would wait for the fenced transaction.
        FencedHandlers.ThrowIfOutsideFencedTransaction(context, transaction: null);
        state.OpenTracker.OnNoOperationPending();

        // The fence might have wrapped the previous command in a transaction that is still open. Commit it before the new one begins.
        await state.Hidden.CommitIfReaderClosedAsync().ConfigureAwait(false);
        await state.Recorder.RecordBeforeTransactionAsync(cancellationToken).ConfigureAwait(false);
        state.Checker.KnownRows.OnTransactionStarting();
    }

    private static async Task<InterceptionResult> BeforeCommitAsync(DbContext? context, InterceptionResult result, CancellationToken cancellationToken)
    {
        if (ContextState.From(context) is not { } state)
            return result;

        var hasCommitted = await state.Transactions.BeforeCommitAsync(state.IsExposed, cancellationToken).ConfigureAwait(false);
        return hasCommitted ? InterceptionResult.Suppress() : result;
    }
}
