using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Refuses the commands that would run beside a guarded transaction.</summary>
internal sealed class FencingInterceptor : IDbCommandInterceptor, IDbTransactionInterceptor, ISaveChangesInterceptor
{
    // EF calls this for every kind of command, and before it opens a closed connection.
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        TransactionWatch.Find(eventData.Context)?.ThrowIfFailed();

        // FromSql counts as a write, because it can be UPDATE … RETURNING.
        if (eventData.CommandSource is CommandSource.LinqQuery or CommandSource.ValueGenerator)
            FencedFlow.SharedBy(eventData.Context, result.Transaction)?.ThrowIfFailed();
        else
            FencedFlow.ThrowIfBeside(eventData.Context, result.Transaction);
        return result;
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
