using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tracking;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Ensures that each write goes into the guarded transaction, and that a partially applied save isn't committed.</summary>
internal sealed class HandlerWrites(TransactionWatch watch)
{
    private bool _isBegunForHandler;
    private bool _isSaveInProgress;
    private bool _hasSentRawSql;

    // True if BeforeSave has just checked the transaction, so that the first command of the save doesn't repeat the check.
    private bool _isCheckedForSave;

    /// <summary>Gets whether the handler has written through EF Core.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Resets the state before a <c>[Fenced]</c> handler runs.</summary>
    /// <param name="isBegunForHandler">Whether the library began the transaction for the handler. If so, the handler expects each save to be atomic.</param>
    public void Begin(bool isBegunForHandler)
    {
        _isBegunForHandler = isBegunForHandler;
        HasWritten = false;
    }

    /// <summary>
    /// Throws before a save that has changes if the transaction isn't open. If the save's command were rejected instead, EF Core would throw a
    /// <see cref="DbUpdateException"/>, as it does for a duplicate key.
    /// </summary>
    public void BeforeSave()
    {
        ThrowIfEndedAsync().GetAwaiter().GetResult();
        _isCheckedForSave = true;
    }

    /// <summary>Throws before a command that might write if the transaction isn't open. It blocks, because its calling interceptor is synchronous.</summary>
    public void BeforeCommand(CommandSource source, string sql)
    {
        var isSave = source == CommandSource.SaveChanges;
        var isAlreadyChecked = isSave && (_isSaveInProgress || _isCheckedForSave);
        if (!isAlreadyChecked)
            ThrowIfEndedAsync().GetAwaiter().GetResult();

        _isCheckedForSave = false;
        _isSaveInProgress |= isSave;
        _hasSentRawSql |= source is CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery;

        // OnSaved detects whether a save has written anything.
        if (!isSave)
        {
            var effect = RawSql.GetEffect(sql, watch.Tables.FenceTable.Database!);
            HasWritten |= effect is SqlEffect.RawWrite or SqlEffect.Standalone;
        }
    }

    public void OnSaved(int savedEntityCount)
    {
        _isSaveInProgress = false;
        _isCheckedForSave = false;
        HasWritten |= savedEntityCount > 0;
    }

    /// <summary>Marks the current save as undone, after EF Core has rolled it back to its savepoint.</summary>
    public void OnSaveRolledBack() => _isSaveInProgress = false;

    /// <summary>Fails the transaction if a failed or canceled save might have been partially applied.</summary>
    public void OnSaveInterrupted()
    {
        var mayBePartial = _isSaveInProgress && _isBegunForHandler && watch.HasHandler && watch.Savepoints.Count == 0;
        _isSaveInProgress = false;
        _isCheckedForSave = false;
        if (!mayBePartial)
            return;

        // A save of a single row is atomic. An entity that is mapped to multiple tables has a row in each.
        var rowCount = TrackedEntities.GetUnsaved(watch.Context).Sum(entry => entry.Metadata.GetTableMappings().Count());
        if (rowCount > 1)
        {
            watch.SetFailure(new InvalidOperationException(
                $"A save of multiple rows in {watch.Context.GetType().Name} was interrupted, and EF Core has not undone its first part, so nothing is "
                + "committed. EF Core does not undo a save that is canceled, or any save with AutoSavepointsEnabled = false or MultipleActiveResultSets=true. "
                + "Let the exception leave the handler."));
        }
    }

    // Queries the database if needed, because the driver doesn't detect a deadlock inside a reader, or raw SQL that commits. Each later write would then
    // autocommit.
    private async Task ThrowIfEndedAsync()
    {
        var provider = watch.Tables.Provider;
        if (provider.EndsTransactionsUnnoticed)
            await watch.ThrowIfEndedInDatabaseAsync().ConfigureAwait(false);
        if (!_hasSentRawSql || provider.InverseTransactionProbe is not { } inverseProbe)
            return;
        if (watch.DriverTransaction is null || LocalTransaction.Find(watch.DriverTransaction) is not { } session)
            return;

        // The inverse probe is a statement that fails inside a transaction, so its success shows that the raw SQL has committed or rolled back.
        _hasSentRawSql = false;
        var error = await session.ExecuteExpectingErrorAsync(inverseProbe).ConfigureAwait(false);
        if (error is null)
        {
            watch.SetFailure(watch.CreateEndedEarlyException(cause: null));
            watch.ThrowIfFailed();
        }
    }
}
