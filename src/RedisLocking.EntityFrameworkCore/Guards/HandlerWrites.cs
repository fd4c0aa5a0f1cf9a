using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tracking;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Sees that each write goes into the guarded transaction, and that no half of a save stays in it.</summary>
internal sealed class HandlerWrites(TransactionWatch watch)
{
    private bool _isBegunForHandler;
    private bool _isSaveUnderWay;
    private bool _hasSentRawSql;
    private bool _isProbed;

    /// <summary>Whether the handler has written through EF.</summary>
    public bool Any { get; private set; }

    /// <summary>Call it before a fenced handler.</summary>
    /// <param name="isBegunForHandler">Whether the transaction was begun for it. Without us, each of its saves would then be atomic.</param>
    public void Begin(bool isBegunForHandler) => (_isBegunForHandler, Any) = (isBegunForHandler, false);

    /// <summary>Call it before a save with changes. A refusal of its command would be a <see cref="DbUpdateException"/>, like a duplicate.</summary>
    public void BeforeSave()
    {
        ThrowIfEndedAsync().GetAwaiter().GetResult();
        _isProbed = true;
    }

    /// <summary>Call it before each command that may write. It blocks, because that hook of EF is synchronous.</summary>
    public void BeforeCommand(CommandSource source, string sql)
    {
        var isSave = source == CommandSource.SaveChanges;
        if (!(isSave && (_isSaveUnderWay || _isProbed)))
            ThrowIfEndedAsync().GetAwaiter().GetResult();

        _isProbed = false;
        _isSaveUnderWay |= isSave;
        _hasSentRawSql |= source is CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery;
        Any |= !isSave && RawSql.EffectOf(sql, watch.Tables.Fences.Database!) is SqlEffect.RawWrite or SqlEffect.Standalone;
    }

    public void NoteSaved(int entities) => (_isSaveUnderWay, _isProbed, Any) = (false, false, Any || entities > 0);

    /// <summary>Call it when EF has rolled a save back to its savepoint.</summary>
    public void NoteSaveWhole() => _isSaveUnderWay = false;

    /// <summary>Call it when a save has failed or was cancelled.</summary>
    public void NoteSaveStopped()
    {
        var isHalf = _isSaveUnderWay && _isBegunForHandler && watch.HasHandler && watch.Savepoints.Count == 0;
        (_isSaveUnderWay, _isProbed) = (false, false);
        if (isHalf && TrackedEntities.Unsaved(watch.Context).Sum(entry => entry.Metadata.GetTableMappings().Count()) > 1)
        {
            watch.Fail(new InvalidOperationException(
                $"A save of several rows in {watch.Context.GetType().Name} has stopped, and EF has not undone its first part, so nothing is committed. "
                + "EF undoes no save that is cancelled, and none with AutoSavepointsEnabled = false or MultipleActiveResultSets=true. "
                + "Let the exception leave the handler."));
        }
    }

    // The driver does not notice a deadlock inside a reader, or SQL that commits. Each later write would commit by itself.
    private async Task ThrowIfEndedAsync()
    {
        var provider = watch.Tables.Provider;
        if (provider.EndsTransactionsUnnoticed)
            await watch.ProbeAsync().ConfigureAwait(false);
        if (!_hasSentRawSql || provider.Restart is not { } restart || watch.Local is null || LocalTransaction.Find(watch.Local) is not { } session)
            return;

        _hasSentRawSql = false;
        if (await session.FailAsync(restart).ConfigureAwait(false) is not DbException)
        {
            watch.Fail(watch.RolledBack(cause: null));
            watch.ThrowIfFailed();
        }
    }
}
