using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Refuses the commands that would run beside a guarded transaction.</summary>
internal sealed class FencingInterceptor : IDbCommandInterceptor, IDbTransactionInterceptor, ISaveChangesInterceptor
{
    // EF calls this for every kind of command, and before it opens a closed connection.
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        var hasRawSql = QueryTags.Remove(result, QueryTags.RawSql);
        if (eventData.Context is not { } context)
            return result;

        // A migration may be the one that creates the fence table.
        if (eventData.CommandSource != CommandSource.Migrations && FencingTransactionManager.Of(context) is { } manager)
        {
            manager.HasRawSql = hasRawSql;
            manager.NoteUse();
        }

        var watch = TransactionWatch.Find(context) ?? FencedFlow.SharedBy(context, result.Transaction);
        watch?.ThrowIfFailed();

        // FromSql counts as a write, because it can be UPDATE … RETURNING.
        var isQuery = eventData.CommandSource is CommandSource.LinqQuery or CommandSource.ValueGenerator;
        if (!isQuery)
            FencedFlow.ThrowIfBeside(context, result.Transaction);
        else if (hasRawSql && watch is null && FencedFlow.Covers(context))
            RunningRequest.Innermost?.WarnOnce(FencingLog.RawSqlBeside, context.GetType().Name);

        if (!isQuery || hasRawSql)
            watch?.Writes.BeforeCommand(eventData.CommandSource, result.CommandText);
        return result;
    }

    public void SaveChangesCanceled(DbContextEventData eventData) => TransactionWatch.Find(eventData.Context)?.Writes.NoteSaveStopped();

    public Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken = default)
    {
        SaveChangesCanceled(eventData);
        return Task.CompletedTask;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        TransactionWatch.Find(eventData.Context)?.Writes.NoteSaveWhole();

    public Task RolledBackToSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        RolledBackToSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) =>
        (TransactionWatch.Find(eventData.Context) ?? FencedFlow.SharedBy(eventData.Context, command.Transaction))?.NoteError();

    public Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    // The refusal of its command would arrive as a DbUpdateException, which handlers take for a duplicate.
    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is { } context && FencedFlow.IsInside && TransactionWatch.Find(context) is not { HasHandler: true } && context.ChangeTracker.HasChanges())
            FencedFlow.ThrowIfBeside(context, context.Database.CurrentTransaction?.GetDbTransaction());
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    // On SQLite, the begin itself would wait for the fenced transaction.
    public InterceptionResult<DbTransaction> TransactionStarting(DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result)
    {
        FencedFlow.ThrowIfBeside(eventData.Context, transaction: null);
        return result;
    }

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result, CancellationToken cancellationToken = default) =>
        new(TransactionStarting(connection, eventData, result));
}
