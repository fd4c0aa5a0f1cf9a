using System.Data.Common;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Reloading;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Guards the transaction of a context. A guard lets the fence lock the rows of a lease now instead of at the commit, and then reloads the tracked entities,
/// because a previous lock holder might have changed their rows.
/// </summary>
/// <remarks>
/// A change is <em>abandoned</em> if it remains from a failed save or a rollback to a savepoint.
/// </remarks>
internal static class ContextGuard
{
    /// <summary>Checks the token of the lease, saves any changes that were made under the transaction's previous locks, and reloads the entities.</summary>
    /// <remarks>Any exception also fails the transaction, so that it can't be committed even if the application catches the exception.</remarks>
    public static async Task RunAsync(ContextState state, ILockLease lease, CancellationToken cancellationToken)
    {
        var guarded = state.GetOrCreateGuarded();
        guarded.ThrowIfFailed();
        try
        {
            var isFirstGuard = guarded.FirstLease is null;
            await state.WithOpenConnectionAsync(CheckTokensAsync, cancellationToken).ConfigureAwait(false);
            guarded.History.OnGuarded();
            await SavePendingChangesAsync(guarded, $"the guard of lock '{lease.Name}'", cancellationToken).ConfigureAwait(false);
            guarded.OnGuarded(lease);
            await TrackedEntities.ReloadForGuardAsync(guarded.History, guarded.Saves.Saved, isFirstGuard, cancellationToken).ConfigureAwait(false);
            await guarded.Joined.RefreshAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            guarded.ReplaceFailure(failure);
            guarded.Scope?.Rollback();
            throw;
        }

        Task CheckTokensAsync(CancellationToken token) => state.Transactions.GuardAsync(lease, state.IsExposed, token);
    }

    /// <summary>Saves the changes that were made under a previous lock of the transaction, because a reload would discard them.</summary>
    /// <param name="guarded">The guarded transaction.</param>
    /// <param name="guardDescription">The description of the guard for the error message.</param>
    /// <param name="cancellationToken">Cancels the save.</param>
    /// <exception cref="InvalidOperationException">
    /// The transaction has no previous lock, or a change was abandoned or would overwrite a change of another transaction.
    /// </exception>
    public static async Task SavePendingChangesAsync(GuardedTransaction guarded, string guardDescription, CancellationToken cancellationToken)
    {
        if (TrackedEntities.GetUnsaved(guarded.Context) is not [_, ..] unsaved)
            return;

        var rejected = await FindUnsafeChangesAsync(guarded, unsaved, cancellationToken).ConfigureAwait(false);
        if (rejected.Count > 0)
        {
            throw new InvalidOperationException(
                $"{guarded.Context.GetType().Name} has changes from before {guardDescription}: {TrackedEntities.Describe(rejected)}. "
                + "They might be based on data that a previous lock holder has since changed, or remain from a failed save or a rollback. "
                + "Make them after the guard, or save or discard them before it.");
        }

        guarded.Saves.OnGuardSaving(unsaved);
        await guarded.Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Throws if a command would bypass a guarded transaction. Call this before EF Core can open another connection for that command.</summary>
    public static void ThrowIfBypassedBy(DbCommand command, CommandSource source, ContextState state)
    {
        var joined = FencedHandlers.FindJoined(state.Context, command.Transaction);
        var guarded = state.Guarded ?? joined;
        guarded?.ThrowIfFailed();
        joined?.ThrowIfFailed();

        // FromSql is treated as a write, because its SQL can be UPDATE … RETURNING.
        var isQuery = source is CommandSource.LinqQuery or CommandSource.ValueGenerator;
        if (!isQuery)
            FencedHandlers.ThrowIfOutsideFencedTransaction(state.Context, command.Transaction);
        else if (!state.HasRawSql)
            return;

        if (guarded is not null)
            guarded.Writes.BeforeCommand(source, command.CommandText);
        else if (FencedHandlers.FindInOtherContext(state.Context) is not null)
            RunningRequest.Innermost?.WarnOnce(FencingLog.RawSqlOutsideTransaction, state.Context.GetType().Name);
    }

    /// <summary>Returns the changes that a guard must not save.</summary>
    private static async Task<List<EntityEntry>> FindUnsafeChangesAsync(
        GuardedTransaction guarded, List<EntityEntry> unsaved, CancellationToken cancellationToken)
    {
        // Without a previous guard, none of the changes were made under a lock of this transaction.
        if (guarded.FirstLease is null)
            return unsaved;

        var abandoned = unsaved.FindAll(entry => guarded.Saves.Abandoned.Contains(entry.Entity));
        if (abandoned.Count > 0)
            return abandoned;

        var staleChanges = new StaleChanges(guarded.History, unsaved, guarded.Saves.Saved);
        return await staleChanges.FindAsync(cancellationToken).ConfigureAwait(false);
    }
}
