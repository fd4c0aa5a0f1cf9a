using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commits;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports the results of the commands and transactions of an idempotent request to its <see cref="RequestWrites"/>.</summary>
/// <remarks>It must precede all other interceptors, because an interceptor that throws hides the event from the later ones.</remarks>
internal sealed class WriteResultInterceptor : IDbCommandInterceptor, IDbTransactionInterceptor, ISaveChangesInterceptor
{
    // The value of TransactionErrorEventData.Action for a failed commit.
    private const string CommitAction = "Commit";

    public DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result)
    {
        RequestWrites.Current?.ReportToCommand(eventData.Context, eventData.CommandId, static observed => observed.OnExecuted());
        return result;
    }

    public ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default) =>
        new(ReaderExecuted(command, eventData, result));

    public InterceptionResult DataReaderDisposing(DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
    {
        if (RequestWrites.Current is not { } writes)
            return result;

        // If the connection was lost while the results were read, neither the row count nor the exception of a save shows the outcome.
        if (IsOpen(command.Connection))
            ReportRowCount(writes, eventData.Context, eventData.CommandId, eventData.RecordsAffected);
        else
            writes.ReportToCommand(eventData.Context, eventData.CommandId, static observed => observed.KeepAsWrite());
        return result;
    }

    public int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result)
    {
        if (RequestWrites.Current is { } writes)
            ReportRowCount(writes, eventData.Context, eventData.CommandId, result);
        return result;
    }

    public ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        new(NonQueryExecuted(command, eventData, result));

    public void CommandFailed(DbCommand command, CommandErrorEventData eventData)
    {
        if (RequestWrites.Current is { } writes)
            ReportCommandFailure(writes, command.Transaction, eventData);
    }

    public Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    public void CommandCanceled(DbCommand command, CommandEndEventData eventData) =>
        RequestWrites.Current?.ReportToCommand(eventData.Context, eventData.CommandId, static observed => observed.OnCanceled());

    public Task CommandCanceledAsync(DbCommand command, CommandEndEventData eventData, CancellationToken cancellationToken = default)
    {
        CommandCanceled(command, eventData);
        return Task.CompletedTask;
    }

    // If the previous save was canceled while its results were read, a failure of this save must not be attributed to it.
    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        RequestWrites.Current?.ReportToSave(eventData.Context, static observed => observed.KeepAsWrite());
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        RequestWrites.Current?.ReportToSave(eventData.Context, static observed => observed.KeepAsWrite());
        return result;
    }

    public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        new(SavedChanges(eventData, result));

    // Only this event reports an error that occurs while the results of a save are read. DataReaderDisposing has already checked the connection.
    public void SaveChangesFailed(DbContextErrorEventData eventData)
    {
        if (RequestWrites.Current is { } writes)
            ReportSaveFailure(writes, eventData);
    }

    public Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        SaveChangesFailed(eventData);
        return Task.CompletedTask;
    }

    public InterceptionResult ThrowingConcurrencyException(ConcurrencyExceptionEventData eventData, InterceptionResult result)
    {
        RequestWrites.Current?.ReportToSave(eventData.Context, static observed => observed.OnConcurrencyConflict());
        return result;
    }

    public ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
        ConcurrencyExceptionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ThrowingConcurrencyException(eventData, result));

    public DbTransaction TransactionStarted(DbConnection connection, TransactionEndEventData eventData, DbTransaction result)
    {
        RequestWrites.Current?.ReportToTransaction(result, static scope => scope.OnReplaced());
        return result;
    }

    public ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection, TransactionEndEventData eventData, DbTransaction result, CancellationToken cancellationToken = default) =>
        new(TransactionStarted(connection, eventData, result));

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        RequestWrites.Current?.ReportToTransaction(transaction, static scope => scope.OnCommitted());

    public Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    public void TransactionRolledBack(DbTransaction transaction, TransactionEndEventData eventData) =>
        RequestWrites.Current?.ReportToTransaction(transaction, static scope => scope.OnRolledBack());

    public Task TransactionRolledBackAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionRolledBack(transaction, eventData);
        return Task.CompletedTask;
    }

    public void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData)
    {
        if (RequestWrites.Current is { } writes)
            ReportTransactionFailure(writes, transaction, eventData);
    }

    public Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionFailed(transaction, eventData);
        return Task.CompletedTask;
    }

    public void CreatedSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        CommitTracker.Current?.GetOrCreateWrites<RequestWrites>().OnSavepointCreated(transaction);

    public Task CreatedSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        CreatedSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    public void ReleasedSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RequestWrites.Current?.ReportToTransaction(transaction, static scope => scope.OnSavepointReleased());

    public Task ReleasedSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        ReleasedSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RequestWrites.Current?.ReportToTransaction(transaction, static scope => scope.OnRolledBackToSavepoint());

    public Task RolledBackToSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        RolledBackToSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    private static bool IsOpen(DbConnection? connection) => connection is not null && connection.State.HasFlag(ConnectionState.Open);

    // The following methods are separate, so that a command outside of an idempotent request doesn't allocate their closures.
    private static void ReportRowCount(RequestWrites writes, DbContext? context, Guid commandId, int changedRows) =>
        writes.ReportToCommand(context, commandId, observed =>
        {
            observed.OnExecuted();
            observed.OnRowCount(changedRows);
        });

    private static void ReportCommandFailure(RequestWrites writes, DbTransaction? transaction, CommandErrorEventData eventData)
    {
        writes.ReportToCommand(eventData.Context, eventData.CommandId, observed => observed.OnFailed(eventData.Exception, IsOpen(eventData.Connection)));
        writes.ReportToTransaction(transaction, scope => scope.OnStatementFailed(eventData.Exception));
    }

    private static void ReportSaveFailure(RequestWrites writes, DbContextErrorEventData eventData) =>
        writes.ReportToSave(eventData.Context, observed => observed.OnFailed(eventData.Exception, isConnected: true));

    private static void ReportTransactionFailure(RequestWrites writes, DbTransaction transaction, TransactionErrorEventData eventData)
    {
        if (eventData.Action == CommitAction)
            writes.ReportToTransaction(transaction, scope => scope.OnCommitFailed(eventData.Exception));
        else
            writes.ReportToTransaction(transaction, scope => scope.OnStatementFailed(eventData.Exception));
    }
}
