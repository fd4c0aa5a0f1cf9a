using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Fence;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports the transactions and saves of a context to its <see cref="ContextFence"/>.</summary>
internal sealed class AutomaticFenceTransactionInterceptor : FenceInterceptor, IDbTransactionInterceptor, ISaveChangesInterceptor
{
    public InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result) =>
        Wait(BeforeBeginAsync(FindFence(eventData.Context), default), result);

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default) =>
        WaitAsync(BeforeBeginAsync(FindFence(eventData.Context), cancellationToken), result);

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        Wait(BeforeCommitAsync(eventData.Context, default), result);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        WaitAsync(BeforeCommitAsync(eventData.Context, cancellationToken), result);

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        TransactionCommittedAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
        FindFence(eventData.Context)?.Transactions.AfterTransactionAsync(hasCommitted: true) ?? Task.CompletedTask;

    public void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData) =>
        TransactionFailedAsync(transaction, eventData).GetAwaiter().GetResult();

    public async Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        if (FindFence(eventData.Context) is not { } fence)
            return;

        var termination = fence.Transactions.DetectTermination(transaction, eventData.Exception);
        await fence.Transactions.AfterTransactionAsync(hasCommitted: false).ConfigureAwait(false);
        if (termination is not null)
            throw termination;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RolledBackToSavepointAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task RolledBackToSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default) =>
        FindFence(eventData.Context)?.Transactions.AfterRollbackToSavepointAsync() ?? Task.CompletedTask;

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        FencedContext.Find(eventData.Context)?.Fence.Entities.ResetSaveChecks();
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    // A synchronous save doesn't wait for the release of the locks, just as a synchronous Dispose of a transaction doesn't.
    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        _ = FencedContext.Find(eventData.Context)?.Releases.AfterSaveAsync();
        return result;
    }

    public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        WaitAsync(FencedContext.Find(eventData.Context)?.Releases.AfterSaveAsync(), result);

    public void SaveChangesFailed(DbContextErrorEventData eventData) => FencedContext.Find(eventData.Context)?.Fence.OnSaveFailed();

    public Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        SaveChangesFailed(eventData);
        return Task.CompletedTask;
    }

    // EF Core reports a concurrency conflict only here, so treat it as a failed save.
    public InterceptionResult ThrowingConcurrencyException(ConcurrencyExceptionEventData eventData, InterceptionResult result)
    {
        SaveChangesFailed(eventData);
        return result;
    }

    public ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
        ConcurrencyExceptionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ThrowingConcurrencyException(eventData, result));

    private static async Task BeforeBeginAsync(ContextFence? fence, CancellationToken cancellationToken)
    {
        if (fence is null)
            return;

        fence.OpenTracker.OnNoOperationPending();

        // The fence might have wrapped the previous command in a transaction that is still open. Commit it before the new one begins.
        await fence.Hidden.CommitIfReaderClosedAsync().ConfigureAwait(false);
        await fence.Recorder.RecordBeforeTransactionAsync(cancellationToken).ConfigureAwait(false);
        fence.Checker.Schema.OnTransactionStarting();
    }

    private static Task BeforeCommitAsync(DbContext? context, CancellationToken cancellationToken) =>
        FencedContext.From(context) is { } fenced ? fenced.Fence.Transactions.BeforeCommitAsync(fenced.State.IsExposed, cancellationToken) : Task.CompletedTask;
}
