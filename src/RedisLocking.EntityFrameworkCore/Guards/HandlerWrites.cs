using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Ensures that each write goes into the guarded transaction, and that a partially applied save isn't committed.</summary>
internal sealed class HandlerWrites(GuardedTransaction guarded)
{
    private bool _isLibraryManagedTransaction;
    private bool _isSaveInProgress;
    private bool _hasSentRawSql;

    // True if BeforeSave has just checked the transaction, so that the first command of the save doesn't repeat the check.
    private bool _isCheckedForSave;

    /// <summary>Gets whether the handler has written through EF Core.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Resets the state before a <c>[Fenced]</c> handler runs.</summary>
    /// <param name="isLibraryManagedTransaction">
    /// Whether the library began the transaction for the handler. If so, the handler expects each save to be atomic.
    /// </param>
    public void OnHandlerStarting(bool isLibraryManagedTransaction)
    {
        _isLibraryManagedTransaction = isLibraryManagedTransaction;
        HasWritten = false;
    }

    /// <summary>
    /// Throws if the transaction completed without the driver detecting it. Call this before a save that has changes. If the save's command were rejected
    /// later instead, EF Core would wrap the error in a <see cref="DbUpdateException"/>, as it does for a duplicate key.
    /// </summary>
    public void BeforeSave()
    {
        ThrowIfEndedAsync().GetAwaiter().GetResult();
        _isCheckedForSave = true;
    }

    /// <summary>Throws if the transaction completed without the driver detecting it. Call this before a command that might write.</summary>
    /// <remarks>This method blocks, because the interceptor method that calls it is synchronous.</remarks>
    public void BeforeCommand(CommandSource source, string sql)
    {
        var isSave = source == CommandSource.SaveChanges;
        var isAlreadyChecked = isSave && (_isSaveInProgress || _isCheckedForSave);
        if (!isAlreadyChecked)
            ThrowIfEndedAsync().GetAwaiter().GetResult();

        _isCheckedForSave = false;
        _isSaveInProgress |= isSave;
        _hasSentRawSql |= source is CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery;

        // For a save, OnSaved sets HasWritten from the number of saved entities.
        if (!isSave)
        {
            var effect = RawSql.GetEffect(sql, guarded.Tables.FenceTable.Database!);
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
        // A handler that doesn't know about the transaction expects each save to be atomic. If the handler starts its own transaction, which is a
        // savepoint here, it's responsible for that transaction, and rolling it back undoes the partial save.
        var handlerExpectsAtomicSaves = _isLibraryManagedTransaction && guarded.HasHandler && guarded.Savepoints.Count == 0;
        var mayBePartial = _isSaveInProgress && handlerExpectsAtomicSaves;
        _isSaveInProgress = false;
        _isCheckedForSave = false;
        if (!mayBePartial)
            return;

        // A save of a single row is atomic. An entity that is mapped to multiple tables has a row in each.
        var rowCount = TrackedEntities.GetUnsaved(guarded.Context).Sum(entry => entry.Metadata.GetTableMappings().Count());
        if (rowCount > 1)
        {
            guarded.SetFailure(new InvalidOperationException(
                $"SaveChanges on {guarded.Context.GetType().Name} was interrupted and might have written only some rows, so the transaction will not be "
                + "committed. EF Core does not roll back a save that is canceled, or any save with AutoSavepointsEnabled = false or "
                + "MultipleActiveResultSets=true. Do not catch the exception in the handler, or rethrow it."));
        }
    }

    // The transaction can end without the driver detecting it: after a deadlock while a DbDataReader is being read, or when raw SQL commits.
    // Later writes would autocommit, so query the database if the driver has one of these limitations.
    private async Task ThrowIfEndedAsync()
    {
        var provider = guarded.Tables.Provider;
        if (provider.EndsTransactionsUnnoticed)
            await guarded.ThrowIfEndedInDatabaseAsync().ConfigureAwait(false);
        if (!_hasSentRawSql || provider.InverseTransactionProbe is not { } inverseProbe)
            return;
        if (guarded.DriverTransaction is null || LocalTransaction.Find(guarded.DriverTransaction) is not { } session)
            return;

        // The inverse probe is a statement that fails inside a transaction, so its success shows that the raw SQL has committed or rolled back.
        _hasSentRawSql = false;
        var error = await session.ExecuteExpectingErrorAsync(inverseProbe).ConfigureAwait(false);
        if (error is null)
        {
            guarded.SetFailure(guarded.CreateEndedEarlyException(cause: null));
            guarded.ThrowIfFailed();
        }
    }
}
