using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Checks each save of a context before it sends a command, and reports its outcome to the <see cref="ContextState"/>.</summary>
internal sealed class SaveInterceptor : FenceInterceptor, ISaveChangesInterceptor
{
    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result) =>
        Wait(BeforeSaveAsync(eventData.Context, CancellationToken.None), result);

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        WaitAsync(BeforeSaveAsync(eventData.Context, cancellationToken), result);

    // A synchronous save doesn't wait for the release of the locks, just as a synchronous Dispose of a transaction doesn't.
    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        _ = ContextState.Find(eventData.Context)?.Requests.AfterSaveAsync();
        return result;
    }

    public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        WaitAsync(ContextState.Find(eventData.Context)?.Requests.AfterSaveAsync(), result);

    public void SaveChangesFailed(DbContextErrorEventData eventData) => ContextState.Find(eventData.Context)?.TransactionTracker.OnSaveFailed();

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

    public void SaveChangesCanceled(DbContextEventData eventData) => ContextState.Find(eventData.Context)?.Guarded?.Writes.OnSaveInterrupted();

    public Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken = default)
    {
        SaveChangesCanceled(eventData);
        return Task.CompletedTask;
    }

    private static Task BeforeSaveAsync(DbContext? context, CancellationToken cancellationToken)
    {
        if (ContextState.From(context) is not { } state)
            return Task.CompletedTask;

        ContextState.FindMark(context)?.ThrowIfRejected();

        // Reject the save here. If its command were rejected instead, EF Core would throw a DbUpdateException, which handlers often treat as a duplicate key.
        var isOtherContext = FencedHandlers.IsAnyRunning && state.Guarded is not { HasHandler: true };
        if (isOtherContext && state.Context.ChangeTracker.HasChanges())
            FencedHandlers.ThrowIfOutsideFencedTransaction(context, state.Connection.CurrentTransaction?.GetDbTransaction());

        state.Entities.ResetSaveChecks();
        return StaleEntities.CheckSaveAsync(state, cancellationToken);
    }
}
